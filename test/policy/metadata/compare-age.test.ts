import { expect, test } from 'vitest';
import { describeAge, newerSource } from '../../../src/policy/metadata/compare-age.js';
import { activeJson, sealedJson, snapshotOf, topicJson } from '../../helpers/clusters/snapshots.js';

test.each([
  ['the Raft log does not delete it', 't-r0-s0', 'file'],
  ['the range has expired and begun again', 't-r0-s5', 'raft'],
])('the newer source, if a file has the higher segment number and %s', (_, name, expected) => {
  const file = snapshotOf(topicJson('t', [activeJson(5)]));
  const deleted = new Map([[name, [{ name, startOffset: 0n, replicaSet: [], byteSize: 1n }]]]);
  const raft = { ...snapshotOf(topicJson('t', [activeJson(1)])), deleted };
  expect(newerSource(file, raft, { file: 1n, raft: 2n })).toBe(expected);
});

test.each([
  ['the Raft state', [0, 1, 2], [0, 2], 'raft'],
  ['the file', [0, 2], [0, 1, 2], 'raft'],
])('the newer source, if %s lacks a middle segment', (_, inFile, inRaft, expected) => {
  const listing = (numbers: number[]) =>
    snapshotOf(
      topicJson(
        't',
        numbers.map((seq) => sealedJson(seq, { start_offset: seq * 3 })),
      ),
    );
  expect(newerSource(listing(inFile), listing(inRaft), { file: null, raft: null })).toBe(expected);
});

const SEALED = topicJson('a', [sealedJson(0)]);
const OTHER = topicJson('b', [sealedJson(0, { sealed_at: 100 })]);
const OMITS = 'The metadata file omits b, but otherwise matches the Raft state on disk.';
const NEWER = 'The Raft state on disk is newer than the metadata file.';

// The last change of the Raft state is at time 200.
test.each([
  ['has every topic', [SEALED, OTHER], 50n, null],
  ['has one topic, and is from the last change', [SEALED], 200n, OMITS],
  ['has one topic, and is from the seal of the other', [SEALED], 100n, OMITS],
  ['has one topic, and no time', [SEALED], null, OMITS],
  ['may predate the other topic', [SEALED], 99n, NEWER],
  ['has one topic, and lacks its seal', [topicJson('a', [activeJson(0)])], 300n, NEWER],
  ['has one topic, and none of its segments', [topicJson('a', [])], 300n, NEWER],
  ['has no topic', [], 300n, NEWER],
])('describes the age of a file that %s', (_, topics, takenAt, text) => {
  const file = { ...snapshotOf(...topics), ...(takenAt !== null && { takenAt }) };
  const raft = { ...snapshotOf(SEALED, OTHER), changedAt: 200n };
  expect(describeAge(file, raft, 'on disk')).toEqual({
    // Decisions still prefer the Raft state, which covers more topics.
    newer: text === null ? 'neither' : 'raft',
    isPartial: text === OMITS,
    text,
  });
});
