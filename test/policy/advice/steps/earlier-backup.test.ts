import { expect, test } from 'vitest';
import type { CopyProbe } from '../../../../src/policy/metadata/cluster-files.js';
import { isOfEarlierSegment } from '../../../../src/policy/advice/steps/earlier-backup.js';

const WEEK_MS = 7n * 86_400_000n;
const WHOLE = [{ first: 0n, last: 5n }];
const WITH_GAP = [
  { first: 0n, last: 1n },
  { first: 3n, last: 5n },
];
const WITHOUT_FIRST = [{ first: 1n, last: 5n }];

const OLD = {
  offsets: WHOLE,
  isCut: false,
  timestamp: 0n as bigint | null,
  startedAt: (WEEK_MS + 1n) as bigint | null,
};

test.each<[string, boolean, Partial<typeof OLD>]>([
  ['is older than the segment by more than a week', true, {}],
  ['is older by exactly a week', false, { startedAt: WEEK_MS }],
  ['is as old as the segment', false, { timestamp: WEEK_MS }],
  ['has a corrupt first record', false, { timestamp: null }],
  [
    'belongs to a segment without a known start',
    false,
    { startedAt: null, timestamp: -2n * WEEK_MS },
  ],
  ['is old, but shares its first record', false, { offsets: WITHOUT_FIRST }],
  ['is old and corrupt', false, { offsets: WITH_GAP }],
  ['is old and longer than an active segment', true, { isCut: true }],
  ['is old, longer and corrupt', false, { isCut: true, offsets: WITH_GAP }],
])('a backup that %s is ignored: %s', (_, expected, facts) => {
  const { offsets, isCut, timestamp, startedAt } = { ...OLD, ...facts };
  const records = { segment: 't-r0-s0', directory: 'backup', offsets, isCut, followsEnd: false };
  const probe = { baseOffset: () => 0n, firstTimestamp: () => timestamp } as CopyProbe;
  expect(isOfEarlierSegment(records, probe, startedAt)).toBe(expected);
});
