import { describe, expect, test } from 'vitest';
import { originalSegmentOf } from '../../../../src/format/layout/names.js';
import {
  mayAddRecords,
  startsLikeAnother,
  strayFilesOf,
  strayFilesToReview,
} from '../../../../src/policy/segment/assess/stray-files.js';
import { segmentTargetOf } from '../../../../src/policy/segment/model/assessment-request.js';
import {
  unmeasured,
  type CopyHolding,
  type MeasuredHolding,
} from '../../../../src/policy/segment/model/copy-holding.js';
import {
  hasReplacedRecords,
  offsetsToCompare,
} from '../../../../src/policy/advice/steps/sealed-backups.js';
import { N1, N2, N3 } from '../../../helpers/clusters/small-cluster.js';
import {
  activeJson,
  sealedJson,
  snapshotOf,
  topicJson,
} from '../../../helpers/clusters/snapshots.js';

test.each([
  ['t-r0-s1.bak', 't-r0-s1'],
  ['t-r0-s12~', 't-r0-s12'],
  ['t-r0-s1 (copy)', 't-r0-s1'],
  ['t-r0-s1.2', 't-r0-s1'],
  ['t-r0-s1-2027-01-02', 't-r0-s1'],
  ['t-r0-s1old', 't-r0-s1'],
  ['a-r1-s2-r0-s1.bak', 'a-r1-s2-r0-s1'],
  ['t-r0-s1', null],
  ['old-t-r0-s1', null],
  ['broken', null],
  ['gym-r0-s1_bak1', 'gym-r0-s1'],
  // This is a Base64-encoded atom, which the nodes sweep.
  ['g3MJa-r0-s1-bak1', null],
])('the directory %s is a saved copy of %s', (name, segment) => {
  expect(originalSegmentOf(name)).toBe(segment);
});

/** A copy whose first `records` offsets are readable. */
function copy(records: number, others: Partial<MeasuredHolding> = {}): CopyHolding {
  const files = [{ baseOffset: 0n, records, size: 9, valid: 9, md5: '' }];
  return { ...unmeasured('missing'), status: 'ok', files, ...others } as CopyHolding;
}

const hidden = (first: bigint, last: bigint): Partial<MeasuredHolding> => ({
  status: 'rot',
  behindDamage: [{ first, last, discarded: false, doubtful: false }],
});
const MISSING = unmeasured('missing');

// The first replica is on the node of the saved copy.
test.each<[string, CopyHolding, CopyHolding[], boolean, 'differs'?]>([
  ['the same offsets', copy(5), [copy(5)], false],
  ['fewer offsets', copy(4), [copy(5)], false],
  ['one more offset', copy(6), [copy(5), copy(5)], true],
  ['offsets that only a peer has', copy(5), [copy(2), copy(5)], false, 'differs'],
  ['a renamed copy whose peer is complete', copy(5), [MISSING, copy(5)], false],
  ['a renamed only copy', copy(5), [MISSING], true],
  ['an unreadable replica', copy(5), [unmeasured('unreadable')], true],
  ['other records at the same offsets', copy(5), [copy(5)], true, 'differs'],
  ['more records after its corruption', copy(1, hidden(2n, 5n)), [copy(5)], true],
  ['a record that is corrupt in the replica', copy(5), [copy(1, hidden(2n, 4n))], true],
  ["the replica's own corruption", copy(1, hidden(2n, 4n)), [copy(1, hidden(2n, 4n))], false],
  ['only a torn write', copy(0, { status: 'torn' }), [MISSING], false],
  ['only a corrupt record, which no replica has', copy(0, { status: 'rot' }), [MISSING], true],
  ['only a corrupt record, beside a replica', copy(0, { status: 'rot' }), [copy(5)], false],
])('decides whether a saved copy adds records: %s', (_, holding, replicas, expected, differs?) => {
  const saved = { node: 'n0', holding, ...(differs && { differsFromLive: true as const }) };
  expect(mayAddRecords(saved, new Map(replicas.map((one, at) => [`n${at}`, one])))).toBe(expected);
});

test.each([
  ["a stopped follower's saved copy", N2, 't-r0-s1.bak/0.log', true],
  ['a saved copy of a sealed segment', N2, 't-r0-s0.bak/0.log', true],
  ['a backup inside a saved copy', N2, 't-r0-s1.bak/t-r0-s1/0.log', true],
  ["a running node's saved copy", N3, 't-r0-s1.bak/0.log', false],
  ["an active primary's rotated file", N1, 't-r0-s1/0.log.1', true],
  ["a follower's rotated file", N2, 't-r0-s1/0.log.1', false],
  ["a former primary's rotated file", N1, 't-r0-s0/0.log.1', false],
])('decides whether a start waits for %s', (_, node, path, waits) => {
  const snapshot = snapshotOf(topicJson('t', [sealedJson(0), activeJson(1, { start_offset: 3 })]));
  const file = { node, path, segment: path.slice(0, 't-r0-s0'.length), mayHaveRecords: true };
  expect(strayFilesToReview([file], [N1, N2], snapshot)).toEqual(waits ? [file] : []);
});

test.each([
  ['its own start', 's1', 5n, false],
  ["the next segment's start", 's0', 5n, true],
  ['a start that an empty segment shares', 's2', 5n, false],
  ['the start of an expired segment of that name', 's1', 3n, false],
  ['no log file', 's1', null, false],
])('decides whether a name is contradicted by %s', (_, segment, firstOffset, expected) => {
  const range = [0n, 5n, 5n].map((startOffset, seq) => ({ name: `s${seq}`, startOffset }));
  expect(startsLikeAnother(copy(1, { firstOffset }), segment, range)).toBe(expected);
});

describe('beside a complete segment with the offsets 10 to 19', () => {
  const WEEK_MS = 7n * 86_400_000n;
  const range = (first: number, last: number) => ({ first: BigInt(first), last: BigInt(last) });
  const SEALED_RANGE = [range(10, 19)];

  function listed(fields: object = {}) {
    const segment = sealedJson(0, { start_offset: 10, length: 10, ...fields });
    const snapshot = snapshotOf(topicJson('t', [segment]));
    const entry = snapshot.byName.get('t-r0-s0') ?? null;
    return { snapshot, target: segmentTargetOf(entry, [], [], snapshot) };
  }

  test.each([
    ['the sealed offsets', {}, 0n, SEALED_RANGE],
    ['nothing while the replicas conflict', {}, 1n, []],
    ['nothing if the seal is empty', { length: 0, byte_size: 0 }, 0n, []],
  ])('a backup is compared at %s', (_, fields, conflictRecords, expected) => {
    const { snapshot, target } = listed(fields);
    expect(offsetsToCompare('t-r0-s0', target, { conflictRecords }, snapshot)).toEqual(expected);
  });

  test('a backup is not compared at purged offsets', () => {
    const { snapshot, target } = listed();
    const byName = new Map(
      snapshot.byName.entries().map(([name, entry]) => [name, { ...entry, logicalStart: 15n }]),
    );
    expect(
      offsetsToCompare('t-r0-s0', target, { conflictRecords: 0n }, { ...snapshot, byName }),
    ).toEqual([range(15, 19)]);
  });

  test.each([
    ['no other record', [], false],
    ['another last record', [range(19, 19)], true],
    ['another overrun', [range(20, 22)], false],
  ])('a stray file with %s is needed: %s', (_, replacedOffsets, expected) => {
    const reading = { strayFiles: [{ path: '10.log.bak', mayHaveRecords: true }], replacedOffsets };
    const [file] = strayFilesOf('t-r0-s0', new Map([[N1, reading]]), SEALED_RANGE);
    expect(file?.mayHaveRecords).toBe(expected);
  });

  const deletedAt = (sealedAt: bigint) => [
    { name: 't-r0-s0', startOffset: 10n, replicaSet: [N1], byteSize: 9n, sealedAt },
  ];
  const SAVED = {
    replaced: range(10, 19),
    baseOffset: 10n,
    age: 0n,
    earlier: [] as ReturnType<typeof deletedAt>,
  };

  test.each<[string, Partial<typeof SAVED>, boolean]>([
    ['has other records at every offset', {}, true],
    ['has another last record', { replaced: range(19, 19) }, true],
    ['has another overrun', { replaced: range(20, 22) }, false],
    ['starts before the segment', { baseOffset: 9n }, false],
    ['is a week older', { age: WEEK_MS }, true],
    ['is more than a week older', { age: WEEK_MS + 1n }, false],
    [
      'is as old, but shares its first record',
      { age: WEEK_MS + 1n, replaced: range(11, 19) },
      true,
    ],
    ['fits a deleted segment', { earlier: deletedAt(2n * WEEK_MS) }, false],
    ['is newer than a deleted segment', { earlier: deletedAt(2n * WEEK_MS - 1n) }, true],
  ])('a saved copy that %s is needed: %s', (_, facts, expected) => {
    const { replaced, baseOffset, age, earlier } = { ...SAVED, ...facts };
    const startedAt = 2n * WEEK_MS;
    const probe = { baseOffset: () => baseOffset, firstTimestamp: () => startedAt - age };
    const target = { ...listed().target, earlier };
    const saved = { replacedOffsets: [replaced], probe };
    expect(hasReplacedRecords(saved, SEALED_RANGE, target, startedAt)).toBe(expected);
  });
});
