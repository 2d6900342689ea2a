import { expect, test } from 'vitest';
import { readRaftMetadata } from '../../src/library/raft-metadata.js';
import { atom, command, map, noop, numbered, tuple } from '../helpers/raft/encoder.js';
import {
  CREATE,
  findFile,
  flip,
  kindsOf,
  register,
  replicas,
  seal,
  segmentsOf,
  writeMember,
} from '../helpers/raft/volumes.js';

const COMMON = numbered([noop(12), CREATE, register(0, 0)]);
const OLD = [...COMMON, ...numbered([seal(0, 20)], 4)];
const NEW = numbered([noop(12), seal(0, 25)], 4, 2);

/** Reads the old leader, whose seal at entry 4 is not applied, together with other members. */
const withOldLeader = (...others: string[]) =>
  readRaftMetadata([writeMember('n1', OLD, { applied: 3 }), ...others]);

function corrupt(directory: string, position = 50): string {
  flip(findFile(directory, '.wal'), position);
  return directory;
}

test('an entry of the newest term is committed on a majority', () => {
  expect(kindsOf(withOldLeader(writeMember('n2', OLD, { applied: 0 })))).toEqual([]);
});

test('a node outside the group does not count towards the majority', () => {
  expect(kindsOf(withOldLeader(writeMember('n4', OLD, { applied: 0 })))).toEqual(['uncommitted']);
});

test('a majority does not commit an entry of an earlier term', () => {
  const entries = [...OLD, ...numbered([noop(12)], 5, 3)];
  expect(kindsOf(withOldLeader(writeMember('n2', entries, { applied: 3, term: 3 })))).toEqual([
    'uncommitted',
  ]);
});

test('the majority follows a membership change', () => {
  const members = replicas(['n1', 'n2', 'n3', 'n4']).map((id): [Buffer, Buffer] => [id, map()]);
  const change = tuple(atom('$ra_cluster_change'), {}, map(...members), atom('noreply'));
  const entries = [...COMMON, ...numbered([change, seal(0, 20)], 4)];
  const paths = ['n1', 'n2', 'n4'].map((node) => writeMember(node, entries, { applied: 4 }));
  expect(kindsOf(readRaftMetadata(paths.slice(0, 2)))).toEqual(['uncommitted']);
  expect(kindsOf(readRaftMetadata(paths))).toEqual([]);
});

test('an overwritten entry is not replayed', () => {
  const result = withOldLeader(writeMember('n2', [...OLD, ...NEW], { applied: 5, term: 2 }));
  expect(segmentsOf(result)).toMatchObject([{ length: 25n }]);
  expect(kindsOf(result)).toEqual([]);
});

test('a corrupt member does not confirm an entry that it later overwrote', () => {
  const member = writeMember('n2', [...OLD, ...NEW], { applied: 4, term: 2 });
  const result = withOldLeader(corrupt(member, -seal(0, 25).length - 35));
  expect(result.faults).toHaveLength(1);
  expect(segmentsOf(result)).toMatchObject([{ length: 20n, uncertain: 'uncommitted' }]);
});

test.each([
  ['lost entries', COMMON, 4, 3],
  ['was wiped', [], 0, 0],
])('a member that %s does not complete a majority', (_, entries, applied, committedIndex) => {
  const result = withOldLeader(
    writeMember('n2', entries, { applied, term: 2 }),
    corrupt(writeMember('n3', [...COMMON, ...NEW], { applied: 4, term: 2 })),
  );
  expect(result.groups).toMatchObject([{ hasMajority: false, committedIndex }]);
});

test("a corrupt member confirms an intact member's applied index under the same leader", () => {
  const read = (term: number) =>
    readRaftMetadata([writeMember('n1', OLD), corrupt(writeMember('n2', OLD, { term }))]);
  expect([kindsOf(read(1)), kindsOf(read(2))]).toEqual([[], ['uncommitted']]);
});

test("a corrupt member's meta.dets alone proves nothing", () => {
  expect(kindsOf(withOldLeader(corrupt(writeMember('n2', OLD))))).toEqual(['uncommitted']);
});

test('an applied index does not commit an entry that a majority lacks', () => {
  const others = ['n2', 'n3'].map((node) => writeMember(node, COMMON));
  expect(kindsOf(readRaftMetadata([writeMember('n1', OLD), ...others]))).toEqual(['uncommitted']);
});

test('the state is outdated if only a corrupt member has the applied entries', () => {
  const result = withOldLeader(corrupt(writeMember('n2', [...COMMON, ...NEW], { term: 2 })));
  expect(segmentsOf(result)).toMatchObject([{ uncertain: 'outdated' }]);
});

test.each([
  ['gap at entry 5', numbered([noop(12)], 6)],
  ['entry 5 cannot be decoded', numbered([Buffer.of(1)], 5)],
])('falls back to the next member after "%s"', (message, tail) => {
  const result = withOldLeader(writeMember('n2', [...OLD, ...tail], { applied: 3 }));
  expect(result.groups).toMatchObject([{ replayed: 'n1@127.0.0.1' }]);
  expect(result.faults[0]?.message).toContain(message);
});

test('reports a group that has no intact member', () => {
  const result = readRaftMetadata([
    writeMember('n1', OLD),
    corrupt(writeMember('n2', OLD, { group: 'other' })),
  ]);
  expect(result.uncertainties).toMatchObject([{ kind: 'outdated', group: 'other' }]);
});

test('a topic in two groups is ambiguous only if they disagree', () => {
  const source = writeMember('n1', [
    ...COMMON,
    ...numbered([command('begin_migration', 'orders')], 4),
  ]);
  const read = (entries: typeof OLD) =>
    readRaftMetadata([source, writeMember('n2', entries, { group: 'target' })]);
  expect(kindsOf(read(COMMON))).toEqual([]);
  expect(segmentsOf(read(OLD))).toMatchObject([{ length: 20n, uncertain: 'ambiguous' }]);
});
