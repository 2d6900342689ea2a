import { describe, expect, test } from 'vitest';
import type { DeletedSegment } from '../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../src/control-plane/snapshot.js';
import { hasUnexplainedGap } from '../../../src/policy/metadata/check-seal.js';
import {
  deletedTopicsAmong,
  deletedTopicTest,
} from '../../../src/policy/metadata/deleted-topics.js';
import { possibleCauseOf } from '../../../src/policy/metadata/range-gaps.js';
import { UnlistedSegments, type Unlisted } from '../../../src/policy/metadata/unlisted.js';
import { probedFiles, type ProbedCopy } from '../../helpers/clusters/probes.js';
import {
  NODES,
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../helpers/clusters/snapshots.js';

describe('a deleted topic', () => {
  const startingAt = (seq: number | bigint, parents: unknown = 0) =>
    topicJson('t', [activeJson(0)], { seq, parents });
  const deleting = (name: string, flags: Partial<DeletedSegment>): Snapshot => {
    const entry = { name, startOffset: 0n, replicaSet: NODES, byteSize: null, ...flags };
    return { ...snapshotOf(), isCurrent: true, deleted: new Map([[name, [entry]]]) };
  };
  const RETIRED = { isRetired: true } as const;

  test.each<[string, Snapshot, boolean]>([
    ['the topic starts at the next range', snapshotOf(startingAt(2)), true],
    ['the topic starts at its range', snapshotOf(startingAt(1)), false],
    ['the lowest listed range comes from a split', snapshotOf(startingAt(2, 1)), false],
    ['the parents are a list', snapshotOf(startingAt(2, [0])), false],
    ['the parents are unknown', snapshotOf(topicJson('t', [], { seq: 2 })), false],
    ['an older snapshot lists the earlier topic', snapshotOf(startingAt(2), startingAt(1)), false],
    ['the new topic is not committed', { ...snapshotOf(startingAt(2)), isCurrent: false }, false],
    ['only another topic starts later', snapshotOf({ ...startingAt(2), name: 'u' }), false],
    ['its range was retired with its topic', deleting('t-r1-s0', RETIRED), true],
    ['a later range was retired', deleting('t-r2-s0', RETIRED), true],
    ['only an earlier range was retired', deleting('t-r0-s0', RETIRED), false],
    ['that is not committed', deleting('t-r1-s7', { ...RETIRED, isUncommitted: true }), false],
    ['retention deleted it', deleting('t-r1-s7', {}), false],
  ])('whether t-r1-s7 belongs to one if %s', (_, snapshot, expected) => {
    expect(deletedTopicTest(snapshot)('t-r1-s7')).toBe(expected);
  });

  test('is recognized by range numbers beyond 2^53', () => {
    const first = 2n ** 53n + 1n;
    const [old, live] = [`t-r${first - 1n}-s0`, `t-r${first}-s1`];
    expect(deletedTopicsAmong([old, live, 'u-r0-s0'], snapshotOf(startingAt(first)))).toEqual({
      deletedTopics: [{ topic: 't', segments: [old], isRecreated: true }],
    });
  });
});

describe('a gap that a TTL has left', () => {
  const [S0, S1, S3] = ['t-r0-s0', 't-r0-s1', 't-r0-s3'];
  // s0 ends, and the gap starts, at `START`.
  const START = 2n ** 53n + 3n;
  const before = sealedJson(0, { start_offset: START - 3n });
  const after = (seq: number) => sealedJson(seq, { start_offset: START + 10n });
  const withGap = snapshotOf(topicJson('t', [before, after(3)]));
  const on = (segment: string, base: bigint): ProbedCopy[] =>
    NODES.map((node) => ({ node, segment, base }));
  const stored = [...on(S0, START - 3n), ...on(S3, START + 10n)];

  test.each<[string, Snapshot, ProbedCopy[], Unlisted]>([
    ['starts the gap', withGap, [...stored, ...on(S1, START)], 'leftover'],
    ['starts at its last offset', withGap, [...stored, ...on(S1, START + 9n)], 'leftover'],
    ['starts before it', withGap, [...stored, ...on(S1, START - 1n)], 'older'],
    ['starts after it', withGap, [...stored, ...on(S1, START + 10n)], 'older'],
    ['precedes a segment that is gone', withGap, [...on(S0, 0n), ...on(S1, START)], 'older'],
    [
      'has no deletion in the Raft state of a moved topic',
      { ...withGap, isCurrent: true },
      [...stored, ...on(S1, START)],
      'leftover',
    ],
    [
      'may be missing from incomplete Raft state',
      { ...withGap, isCurrent: false },
      [...stored, ...on(S1, START)],
      'older',
    ],
  ])('classifies a segment on every replica that %s', (_, snapshot, copies, expected) => {
    expect(new UnlistedSegments(snapshot, probedFiles(copies)).classify(S1)).toBe(expected);
  });

  test('differs from a gap between consecutive segments', () => {
    const consecutive = snapshotOf(topicJson('t', [before, after(1)]));
    expect([withGap, consecutive].map(hasUnexplainedGap)).toEqual([false, true]);
  });

  test.each([
    [S1, 2n, null],
    [S3, 2n, 'ttl'],
    [S1, 2n ** 40n, 'operator_seal'],
    [S1, 2n ** 40n - 5n, 'operator_seal'],
    [S1, 2n ** 39n, null],
  ])('without metadata, a gap before %s of %s offsets has the cause %s', (name, size, cause) => {
    const gap = { after: S0, before: name, first: START, last: START + size - 1n };
    expect(possibleCauseOf(gap)).toBe(cause);
  });
});
