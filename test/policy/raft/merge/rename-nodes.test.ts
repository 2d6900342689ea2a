import { describe, expect, test } from 'vitest';
import { parseConfig } from '../../../../src/format/raft/config.js';
import { LEASE_GROUP } from '../../../../src/format/raft/groups.js';
import { mergeGroup } from '../../../../src/policy/raft/merge/merge-group.js';
import {
  checkRenames,
  leftoversOf,
  oldNamesOf,
  parseRename,
  refuseRename,
  renamedGroup,
  type RaftSibling,
} from '../../../../src/policy/raft/merge/rename-nodes.js';
import { snapshotAt, survivors, type SurvivorSpec } from '../../../helpers/raft/survivors.js';

const renames = (text: string) => text.split(' ').map(parseRename);
const VOTERS = ['m@a', 'm@b'];

/** A group of `m@a` and `m@b`. */
function merged(spec: SurvivorSpec = {}) {
  const members = survivors([{ log: 'AaBb', node: 'm@a', config: null, ...spec }]);
  return mergeGroup(members, [members], VOTERS);
}

test.each(['m@b', 'my_app-1@db-1.example.com', 'm@10.0.0.2', 'm@::1', `m@${'b'.repeat(253)}`])(
  'accepts the new name %s',
  (to) => expect(parseRename(`m@a=${to}`)).toEqual({ from: 'm@a', to }),
);

test.each([
  'm@a',
  'm@a=',
  '=m@b',
  'm@a=b',
  'm@a=m@',
  'm@a=m@b=m@c',
  'm@a=m@b@c',
  'm@a=m@../b',
  'm@a=m@b.',
  'm@a=m@b c',
  `m@a=m@${'b'.repeat(254)}`,
])('rejects the rename %s', (text) => expect(() => parseRename(text)).toThrow('expected OLD=NEW'));

test.each<[string, SurvivorSpec, string]>([
  ['m@x=m@y', {}, 'one of m@a, m@b'],
  ['m@a=m@x m@a=m@y', {}, 'expected one new name'],
  ['m@a=m@b', {}, 'would share the name m@b'],
  ['m@a=m@x m@b=m@x', {}, 'would share the name m@x'],
  ['m@a=m@x', { snapshot: snapshotAt(1, 1, VOTERS) }, 'has a snapshot'],
  ['m@a=m@x', { group: LEASE_GROUP }, 'sharded'],
])('refuses %s with %j', (text, spec, reason) => {
  expect(() => checkRenames(renames(text), [merged(), merged(spec)])).toThrow(reason);
});

test('renames a node that was admitted later', () => {
  const change = { voters: ['m@a'], admitted: new Map([['m@b', 'U2']]) };
  expect(checkRenames(renames('m@b=m@x'), [merged({ changes: { 2: change } })])).toEqual([
    { from: 'm@b', to: 'm@x' },
  ]);
});

test('a refusal advises keeping the old names', () => {
  const { code, message } = refuseRename('why');
  expect(code).toBe('ERAFT');
  expect(message).toContain('rename the nodes: why. Start the nodes under their old names');
});

test('ignores a name that stays', () => {
  expect(checkRenames(renames('m@a=m@a m@b=m@x'), [merged()])).toEqual(renames('m@b=m@x'));
  expect(checkRenames(renames('m@a=m@a'), [merged({ group: LEASE_GROUP })])).toEqual([]);
});

test('accepts a swap and a repeated rename, and sorts the result', () => {
  const groups = [{ ...merged(), voters: ['m@b'] }, merged()];
  expect(checkRenames(renames('m@b=m@a m@a=m@b m@a=m@b'), groups)).toEqual(
    renames('m@a=m@b m@b=m@a'),
  );
});

test.each([
  ['m@a=m@x m@b=m@y', 'm@x m@b', 'm@a m@b'],
  ['m@a=m@b m@b=m@a', 'm@a m@b', 'm@a m@b'],
  ['m@a=m@b m@b=m@c', 'm@a m@b', 'm@a m@b'],
  ['m@a=m@b m@b=m@c', 'm@b m@c', 'm@a m@b'],
  ['m@a=m@x', 'm@b', 'm@b'],
])('with %s, takes %s for %s', (text, given, old) => {
  expect([...oldNamesOf(renames(text), given.split(' ')).values()]).toEqual(old.split(' '));
});

test('a renamed group keeps its entries, but none of its members or their names', () => {
  const group = merged();
  const { model, members, newNames, pieces } = renamedGroup(group, renames('m@a=m@x'));
  expect(parseConfig(model.config.bytes, model.uid)).toMatchObject({
    config: { node: 'm@x', voters: ['m@x', 'm@b'] },
    fault: null,
  });
  expect([members, newNames]).toEqual([[], new Map([['m@a', 'm@x']])]);
  expect(pieces).toBe(group.pieces);
});

describe('other directories in ra/', () => {
  const peers = [
    { node: 'm@b', directory: 'ra/m@b', digest: 'B', siblings: [] },
    { node: 'm@c', directory: 'ra/m@c', digest: null, siblings: [] },
  ];
  const decide = (siblings: RaftSibling[] | null, newName = 'm@a', isExclusive = true) =>
    leftoversOf(
      { node: 'm@a', directory: 'ra/m@a', digest: 'A', siblings },
      peers,
      newName,
      isExclusive,
    );
  const FAILED: RaftSibling = { name: 'm@x', digest: 'X', kind: 'failed_start' };
  const COPY: RaftSibling = { name: 'm@y', digest: 'Y', kind: 'copy' };
  const RIVAL: RaftSibling = { name: 'm@z', digest: 'Z', kind: 'metadata' };
  const PEER: RaftSibling = { name: 'm@b', digest: 'B', kind: 'metadata' };

  test.each<[string, RaftSibling[] | null, boolean]>([
    ['a failed start', [FAILED, COPY], true],
    ['an unreadable failed start', [{ ...FAILED, digest: null }], false],
    ['a failed start in a shared ra/', [FAILED, PEER], false],
    ["a peer's name with other contents", [FAILED, { ...COPY, name: 'm@b' }], true],
    ["a peer's contents under another name", [FAILED, { ...COPY, digest: 'B' }], true],
    ["an unreadable peer's name", [FAILED, { ...COPY, name: 'm@c', digest: null }], true],
    ['an ra_dir that names the directory itself', null, false],
  ])('only a failed start on a volume of one node is moved aside: %s', (_, siblings, isMoved) => {
    expect(decide(siblings)).toEqual(isMoved ? [{ name: 'm@x', digest: 'X' }] : []);
  });

  test('other metadata stops a salvage or a rename, but not a plain rebuild', () => {
    expect(decide([RIVAL], 'm@a', false)).toEqual([]);
    expect(() => decide([RIVAL])).toThrow(
      /metadata under another name.* m@z\. .*finish it with malachi apply.*correct the node name.*DATA LOSS: only if/,
    );
  });

  test('the new name replaces only a failed start', () => {
    const moved = decide([COPY, FAILED, { ...FAILED, name: 'm@w' }], 'm@x');
    expect(moved.map(({ name }) => name)).toEqual(['m@x', 'm@w']);
    expect(() => decide([COPY, FAILED], 'm@y')).toThrow(/already has .* m@y\. Move that directory/);
  });

  test('a rename needs the parent of the directory', () => {
    expect(() => decide(null, 'm@x')).toThrow('is ra/m@a. Set ra_dir to its parent');
  });
});
