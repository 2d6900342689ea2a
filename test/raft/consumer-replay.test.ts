import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { NEWEST_MACHINE_VERSION } from '../../src/control-plane/raft/command-shapes.js';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { commit, realCluster } from '../helpers/raft/consumers.js';
import { atom, command, map, noop, numbered, tuple } from '../helpers/raft/encoder.js';
import { CREATE, goldenCase, raDirs, range, writeMember } from '../helpers/raft/volumes.js';

function positions(commands: Buffer[], version = 12, uncommitted = 0) {
  const entries = numbered([noop(version), CREATE, ...commands]);
  const applied = entries.length - uncommitted;
  const result = readRaftMetadata(writeMember('n1', entries, { applied }));
  expect(result).toMatchObject({ faults: [], uncertainties: [] });
  return result.topics.flatMap(({ consumerPositions = [] }) => consumerPositions);
}

const at = (offset: number | bigint, seq = 0, group = 'a') => ({
  group,
  range: BigInt(seq),
  offset: BigInt(offset),
});
const SPLIT = command('split_range', range());
const OPEN = command('open_group', 'a', 'orders');
const DELETE = command('delete_topic', 'orders');
const MIGRATE = command('begin_migration', 'orders');
const EXTRACT = command('extract_topic', 'orders');
const EXPORT = {
  topic: { name: 'orders', next_range_seq: 1 },
  ranges: [
    {
      id: range(),
      topic: 'orders',
      key_start: 0,
      key_end: 256,
      parents: [],
      state: atom('active'),
    },
  ],
  segments: [],
  offsets: map(['b', map([range(), tuple(0, 9)])]),
};
const INSERT = command('insert_topic', EXPORT);
const fenced = (offset: number, generation: number) => commit('a', offset, { generation });

test.each<[string, Buffer[], object[]]>([
  ['the last commit wins', [commit('a', 9), commit('a', 4)], [at(4)]],
  ['groups are independent', [commit('b', 9), commit('a', 4)], [at(4), at(9, 0, 'b')]],
  ['offsets above 2^53 stay exact', [commit('a', 2n ** 60n + 1n)], [at(2n ** 60n + 1n)]],
  [
    'a commit of the start clears the position',
    [commit('a', 9), command('commit_offset', 'a', 'orders', map([range(), atom('start')]))],
    [],
  ],
  ['a split keeps the position in the parent', [commit('a', 9), SPLIT], [at(9)]],
  [
    'commits merge by range and drop inactive ranges',
    [commit('a', 9), SPLIT, ...[1, 2].map((seq) => commit('a', seq, { seq, source: 1 }))],
    [at(1, 1), at(2, 2)],
  ],
  [
    'children that read their parent count once',
    [SPLIT, commit('a', 7, { seq: 1 }), commit('a', 3, { seq: 2 })],
    [at(7)],
  ],
  ['a source beyond the history is ignored', [commit('a', 9, { source: 1 })], []],
  [
    'a commit of an earlier coordinator is refused',
    [OPEN, fenced(3, 2 ** 32), OPEN, fenced(9, 2 ** 32 + 1)],
    [at(3)],
  ],
  [
    'a commit of a lower generation is refused',
    [fenced(3, 2), fenced(4, 2), fenced(9, 1)],
    [at(4)],
  ],
  ['a commit to a migrating topic is refused', [commit('a', 3), MIGRATE, commit('a', 9)], [at(3)]],
  [
    'a recreated topic inherits positions',
    [commit('a', 9), commit('b', 9), DELETE, CREATE, commit('b', 1)],
    [{ ...at(9), inherited: true }, at(1, 0, 'b')],
  ],
  ['extracting a topic removes its positions', [commit('a', 9), EXTRACT, CREATE], []],
  ['an export carries positions', [EXTRACT, INSERT], [at(9, 0, 'b')]],
])('%s', (_, commands, expected) => {
  expect(positions(commands)).toEqual(expected);
});

const FENCES = map(['b', { epoch: 2, generations: map([range(), 2 ** 33 + 5]) }]);

test('a moved topic keeps its fences', () => {
  const offsetAfter = (generation: number, between: Buffer[] = [], format = 8) => {
    const insert = command('insert_topic', {
      ...EXPORT,
      export_format: format,
      fences: FENCES,
    });
    return positions([EXTRACT, insert, ...between, commit('b', 20, { generation })])[0]?.offset;
  };
  const reopen = [command('open_group', 'b', 'orders')];
  expect(offsetAfter(2 ** 33 + 4)).toBe(9n);
  expect(offsetAfter(2 ** 33 + 5)).toBe(20n);
  expect(offsetAfter(2 ** 33 + 5, reopen)).toBe(9n);
  expect(offsetAfter(3 * 2 ** 32, reopen)).toBe(20n);
  expect(offsetAfter(1, [], 7)).toBe(20n);
});

test.each([
  ['another key with the shape of fences', { quotas: FENCES }, 20n],
  [
    'a fence with a further key',
    { fences: map(['b', { age: 0, epoch: 2, generations: map() }]) },
    9n,
  ],
])('reads the fences of an export by name: %s', (_, fields, offset) => {
  const insert = command('insert_topic', { ...EXPORT, export_format: 8, ...fields });
  expect(positions([EXTRACT, insert, commit('b', 20, { generation: 1 })])[0]?.offset).toBe(offset);
});

test('generations are refused before machine version 8', () => {
  expect(positions([commit('a', 3), fenced(9, 1)], 7)).toEqual([at(3)]);
  expect(positions([OPEN, noop(8), fenced(9, 1)], 7)).toEqual([at(9)]);
});

test('a position counts although its entry is not known to be committed', () => {
  expect(positions([commit('a', 3), commit('a', 9)], 12, 1)).toEqual([at(9)]);
});

test('reads offsets in every integer encoding', () => {
  const encoded = [
    [97, 200],
    [98, 0, 1, 0, 2],
    [110, 5, 0, 1, 0, 0, 0, 2],
    [98, 255, 255, 255, 255],
    [110, 1, 1, 5],
  ];
  const commits = encoded.map((bytes, n) => commit(`g${n}`, Buffer.from(bytes)));
  expect(positions(commits)).toEqual([
    at(200, 0, 'g0'),
    at(65_538, 0, 'g1'),
    at(2 ** 33 + 1, 0, 'g2'),
  ]);
});

test('keeps thousands of similar group names apart', () => {
  const expected = Array.from({ length: 3000 }, (_, n) => at(n, 0, `g${1000 + n}`));
  const commits = expected.map(({ group, offset }) => commit(group, offset));
  expect(positions([...commits, ...commits])).toEqual(expected);
});

test('a commit of an unknown shape is an unknown command', () => {
  const entries = numbered([
    noop(NEWEST_MACHINE_VERSION + 1),
    CREATE,
    command('commit_offset', 'a', 'orders', {}, 1, 2),
  ]);
  const { uncertainties } = readRaftMetadata(writeMember('n1', entries));
  expect(uncertainties).toMatchObject([{ kind: 'unknown_rules' }]);
});

test('reads the positions that real nodes reported', () => {
  const file = fileURLToPath(
    new URL('../../fixtures/golden-raft/short/expected.json', import.meta.url),
  );
  const { groups } = JSON.parse(readFileSync(file, 'utf8')) as { groups: object[] };
  const found = readRaftMetadata(raDirs(realCluster('short').at('.'))).topics.flatMap(
    ({ name, consumerPositions = [] }) =>
      consumerPositions.map(({ group, range, offset }) => ({
        group,
        topic: name,
        range: Number(range),
        offset: Number(offset),
      })),
  );
  expect(found).toEqual(groups);
});

test('reads the positions in a real snapshot', () => {
  const { topics } = readRaftMetadata(raDirs(goldenCase('snapshot')));
  const orders = topics.find(({ name }) => name === 'orders');
  expect(orders?.consumerPositions).toEqual([at(7, 0, 'readers')]);
});

test('rejects an invalid position in a metadata file', () => {
  const text =
    '{"name":"t","ranges":[],"consumer_positions":[{"group":"a","range":0,"offset":-1}]}';
  expect(() => readSnapshot([{ name: 'file', text }])).toThrow(
    'file: /consumer_positions/0/offset: expected a whole number',
  );
});
