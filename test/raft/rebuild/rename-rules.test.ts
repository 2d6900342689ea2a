import { describe, expect, test } from 'vitest';
import { parseConfig, renameInConfig } from '../../../src/format/raft/config.js';
import { renameAtoms } from '../../../src/format/raft/rename-atoms.js';
import type { Piece } from '../../../src/policy/raft-merge/merge-group.js';
import {
  checkRenames,
  leftoversOf,
  oldNamesOf,
  parseRename,
  type RaftSibling,
} from '../../../src/policy/raft-merge/rename-nodes.js';
import { atom, compressed, map, term, tuple } from '../../helpers/raft/encoder.js';

const renames = (text: string) => text.split(' ').map(parseRename);
const SWAP = new Map([
  ['m@a', 'm@long-b'],
  ['m@long-b', 'm@a'],
]);

describe('renaming atoms', () => {
  const pid = Buffer.concat([Buffer.of(88), atom('m@a'), Buffer.alloc(12)]);
  const entry = (first: string, second: string) =>
    tuple(
      [atom(first), atom('m@ab')],
      map([atom(second), atom(first)]),
      'm@a',
      atom('m@a').toString(),
      pid,
      2n ** 60n,
    );

  test('swaps atoms, and copies binaries, pids and longer atoms', () => {
    const expected = term(entry('m@long-b', 'm@a'));
    expect(renameAtoms(term(entry('m@a', 'm@long-b')), SWAP)).toEqual(expected);
    expect(renameAtoms(term(compressed(entry('m@a', 'm@long-b'))), SWAP)).toEqual(expected);
  });

  test.each([[[100, 0]], [[118, 0]], [[115]]])('finds an atom that starts with %j', (start) => {
    const old = Buffer.concat([Buffer.of(...start, 3), Buffer.from('m@a')]);
    expect(renameAtoms(term(old), SWAP)).toEqual(term(atom('m@long-b')));
  });

  test('renames the bare and quoted atoms of a configuration', () => {
    const text = `#{id => {g,m@a}, machine => {module,x,#{}}, initial_members => [{g, m@a},{g,'m@long-b'},{g,m@ab}]}.`;
    expect(parseConfig(renameInConfig(Buffer.from(text), SWAP), '').config).toMatchObject({
      node: 'm@long-b',
      voters: ['m@long-b', 'm@a', 'm@ab'],
    });
  });
});

test.each([
  'm@a',
  'm@a=',
  '=m@b',
  'm@a=b',
  'm@a=m@',
  'm@a=m@b@c',
  'm@a=m@../b',
  'm@a=m@b c',
  `m@a=m@${'b'.repeat(254)}`,
])('rejects the rename %s', (text) => expect(() => parseRename(text)).toThrow('expected OLD=NEW'));

const GROUP = { group: 'malachi_log', voters: ['m@a', 'm@b'], snapshot: null, pieces: [] };

test.each<[string, object, string]>([
  ['m@x=m@y', {}, 'one of m@a, m@b'],
  ['m@a=m@x m@a=m@y', {}, 'expected one new name'],
  ['m@a=m@b', {}, 'would share the name m@b'],
  ['m@a=m@x m@b=m@x', {}, 'would share the name m@x'],
  ['m@a=m@x', { snapshot: { index: 1 } }, 'has a snapshot'],
  ['m@a=m@x', { pieces: [{ run: { change: ['m@a'] } } as unknown as Piece] }, 'have changed'],
  ['m@a=m@x', { group: 'Elixir.Malachi.LogLease' }, 'sharded'],
])('refuses %s with %j', (text, fields, reason) => {
  expect(() => checkRenames(renames(text), [{ ...GROUP, ...fields }])).toThrow(reason);
});

test('ignores a name that stays', () => {
  expect(checkRenames(renames('m@a=m@a m@b=m@10.0.0.2'), [GROUP])).toEqual(
    renames('m@b=m@10.0.0.2'),
  );
});

test.each([
  ['m@a=m@x m@b=m@y', 'm@x m@b', 'm@a m@b'],
  ['m@a=m@b m@b=m@a', 'm@a m@b', 'm@a m@b'],
  ['m@a=m@b m@b=m@c', 'm@a m@b', 'm@a m@b'],
  ['m@a=m@b m@b=m@c', 'm@b m@c', 'm@a m@b'],
])('with %s, takes %s for %s', (text, given, old) => {
  expect([...oldNamesOf(renames(text), given.split(' ')).values()]).toEqual(old.split(' '));
});

describe('other directories in ra/', () => {
  const peer = { node: 'm@b', directory: 'ra/m@b', digest: 'B', siblings: [] };
  const decide = (siblings: RaftSibling[] | null, newName = 'm@a', isExclusive = true) =>
    leftoversOf(
      { node: 'm@a', directory: 'ra/m@a', digest: 'A', siblings },
      [peer],
      newName,
      isExclusive,
    );
  const other = (kind: RaftSibling['kind']): RaftSibling => ({ name: 'm@x', digest: 'X', kind });

  test('are moved aside only after a failed start on a volume of one node', () => {
    expect(decide([other('failed_start')])).toEqual([{ name: 'm@x', digest: 'X' }]);
    expect(decide([other('copy')])).toEqual([]);
    expect(decide([other('metadata')], 'm@a', false)).toEqual([]);
    expect(
      decide([other('failed_start'), { ...other('metadata'), name: 'm@b', digest: 'B' }]),
    ).toEqual([]);
  });

  test('are never overwritten or outvoted', () => {
    expect(() => decide([other('metadata')])).toThrow('metadata under another name');
    expect(() => decide([other('copy')], 'm@x')).toThrow('already has a Raft directory');
    expect(() => decide(null, 'm@x')).toThrow('Set ra_dir to its parent');
  });
});
