import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { topicJson } from '../../src/control-plane/raft/topic-json.js';
import type { Disk } from '../../src/disk/disk.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { readRaft, type RaftMetadata } from '../../src/engine/raft/read-raft.js';
import { InvalidInputError, readRaftMetadata } from '../../src/index.js';
import { tempCopy } from '../helpers/disk/temp.js';
import {
  findFile,
  flip,
  goldenCase,
  kindsOf,
  raDirs,
  segmentsOf,
} from '../helpers/raft/volumes.js';

const CASES = readdirSync(goldenCase('')).filter((name) => name !== 'README.md');
const KILLED = ['killed', 'restarted', 'lagging', 'overwritten', 'snapshot'];
const STALE_DISKS = ['lagging/n3', 'overwritten/n1', 'tail/n1'];

/** The nodes do not report these keys. */
const ADDED_KEYS = ['opened_at', 'uncertain', 'consumer_positions'];

const volumesOf = (name: string) =>
  readdirSync(goldenCase(name)).filter((one) => /^n\d$/.test(one));
const read = (name: string, volumes = volumesOf(name)) =>
  readRaftMetadata(raDirs(goldenCase(name), volumes));

function expectTopics({ topics }: RaftMetadata, name: string, file = 'expected.json'): void {
  const actual: unknown = JSON.parse(
    `{"topics":[${topics.map(topicJson).join()}]}`,
    (key, value: unknown) => (ADDED_KEYS.includes(key) ? undefined : value),
  );
  expect(actual).toEqual(JSON.parse(readFileSync(join(goldenCase(name), file), 'utf8')));
}

test('covers all 15 cases', () => expect(CASES).toHaveLength(15));

test.each(CASES.filter((name) => name !== 'tail'))(
  '%s: all disks prove what the nodes reported',
  (name) => {
    const result = read(name);
    expectTopics(result, name);
    expect(result).toMatchObject({ faults: [], uncertainties: [] });
    expect(segmentsOf(result).filter(({ uncertain }) => uncertain)).toEqual([]);
  },
);

test.each(
  CASES.flatMap((name) => volumesOf(name).map((volume) => [name, volume] as const)).filter(
    (pair) => !STALE_DISKS.includes(pair.join('/')),
  ),
)('%s: %s alone gives the same topics', (name, volume) => {
  const result = read(name, [volume]);
  expectTopics(result, name);
  expect(result.faults).toEqual([]);
  expect(kindsOf(result)).toEqual(KILLED.includes(name) ? ['uncommitted'] : []);
});

test.each([
  ['tail', ['n1', 'n2', 'n3']],
  ['tail', ['n1']],
  ['overwritten', ['n1']],
])("%s with %j: only the old leader's seal is uncertain", (name, volumes) => {
  const result = read(name, volumes);
  expectTopics(result, 'tail', 'expected-with-tail.json');
  expect(segmentsOf(result).map(({ uncertain }) => uncertain)).toEqual([undefined, 'uncommitted']);
});

test('a lagging disk gives an older state without a majority', () => {
  const result = read('lagging', ['n3']);
  expect(result.groups).toMatchObject([{ hasMajority: false, committedIndex: 5 }]);
  expect(segmentsOf(result)).toHaveLength(segmentsOf(read('lagging')).length - 2);
});

test.each([
  ['clean', '.wal', 500],
  ['restarted', '.segment', -5],
  ['snapshot', 'snapshot.dat', 500],
  ['killed', 'config', 2],
])('%s: reports and skips a member with a corrupt %s', (name, suffix, position) => {
  const root = tempCopy(goldenCase(name));
  const path = findFile(join(root, 'n1'), suffix);
  flip(path, position);
  const result = readRaftMetadata(raDirs(root));
  expectTopics(result, name);
  expect(result.faults[0]?.path).toBe(path);
  expect(result.uncertainties).toEqual([]);
  expect(readRaftMetadata(raDirs(root, ['n1'])).groups).toEqual([]);
});

test('does not replay a member whose only state is a corrupt snapshot', () => {
  const root = tempCopy(goldenCase('snapshot/n1'));
  flip(findFile(root, 'snapshot.dat'), 500);
  for (const suffix of ['.wal', '.segment', 'meta.dets']) rmSync(findFile(root, suffix));
  expect(readRaftMetadata(root).groups).toEqual([]);
});

test('guesses between member directories by time if names.dets is missing', () => {
  const root = tempCopy(goldenCase('two-folders/n1'));
  rmSync(findFile(root, 'names.dets'));
  expectTopics(readRaftMetadata(root), 'two-folders');
  expect(kindsOf(readRaftMetadata(root))).toEqual(['ambiguous']);
});

test("does not let another cluster's disk confirm a seal", () => {
  const result = readRaftMetadata(['killed/n1', 'clean/n2'].map(goldenCase));
  expect(new Set(segmentsOf(result).map(({ uncertain }) => uncertain))).toEqual(
    new Set(['ambiguous']),
  );
});

test('ignores an archive beside a node directory', () => {
  const root = tempCopy(goldenCase('clean/n1/ra'));
  writeFileSync(join(root, 'n1@127.0.0.1.tar'), '');
  expect(readRaftMetadata(root)).toEqual(read('clean', ['n1']));
});

test('counts a directory once, however it is named', () => {
  const paths = ['tail/n1', 'tail/n1/ra', 'tail/n1/ra/n1@127.0.0.1'].map(goldenCase);
  expect(readRaftMetadata(paths)).toEqual(read('tail', ['n1']));
});

test('rejects a missing directory, and two directories of one node', () => {
  for (const paths of [['missing'], ['tail/n1', 'overwritten/n1']])
    expect(() => readRaftMetadata(paths.map(goldenCase))).toThrow(InvalidInputError);
});

test('opens every file read-only', () => {
  const modes = new Set<string>();
  const open: Disk['open'] = (path, mode) => {
    modes.add(mode);
    return nodeDisk.open(path, mode);
  };
  readRaft({ ...nodeDisk, open }, raDirs(goldenCase('snapshot')));
  expect([...modes]).toEqual(['read']);
});
