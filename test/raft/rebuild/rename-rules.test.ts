import { describe, expect, test } from 'vitest';
import { parseConfig, renameInConfig } from '../../../src/format/raft/config.js';
import { renameAtoms } from '../../../src/format/raft/rename-atoms.js';
import { atom, compressed, map, term, tuple } from '../../helpers/raft/encoder.js';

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
