import { expect, test } from 'vitest';
import type { ListedSegment } from '../../../../src/control-plane/listed-segment.js';
import type { Snapshot } from '../../../../src/control-plane/snapshot.js';
import type { ComparedFacts } from '../../../../src/policy/segment/assess/copy-state.js';
import { unmeasured, type CopyHolding } from '../../../../src/policy/segment/model/copy-holding.js';
import { replicasWithOtherSize } from '../../../../src/policy/nodes/rejoin/wrong-size.js';
import { copyPreviewOf, holdingOf, readingOf } from '../../../helpers/operations/readings.js';

const NAME = 't-r0-s1';
const FULL = holdingOf(10, 20);
const FILE = { baseOffset: 10n, size: 500, valid: 100, records: 10, md5: '' };
const PADDED = holdingOf(10, 20, { files: [FILE], fenced: true });

function snapshotWith(facts: Partial<Snapshot>, entry: Partial<ListedSegment> = {}): Snapshot {
  const byName = new Map([[NAME, { replicaSet: ['a', 'b', 'c'], ...entry } as ListedSegment]]);
  return { segments: [], byName, foreign: [], nodes: new Set(), ...facts };
}

const RAFT_STATE = snapshotWith({ isCurrent: true });

/** Offsets 10 to 19 are sealed. They take 100 bytes. */
function sealedAt(byteSize: number): Partial<ComparedFacts> {
  return {
    control: { state: 'sealed', startOffset: 10n, length: 10n, byteSize: BigInt(byteSize) },
  };
}

test.each<[string, number, CopyHolding, string]>([
  ['is right', 100, FULL, ''],
  ['is too low', 99, FULL, 'abc'],
  ['is too high for every replica', 101, FULL, ''],
  ['is that of a fenced, untrimmed file', 500, PADDED, 'abc'],
  ['exceeds that file too', 501, PADDED, ''],
  ['is that of a file that is not fenced', 500, { ...PADDED, fenced: false }, ''],
  [
    'is that of a padded file of batches',
    500,
    { ...PADDED, files: [{ ...FILE, logicalBytes: 100 }] },
    '',
  ],
  [
    'is that of a padded file that lacks a record',
    500,
    { ...PADDED, records: 9, nextOffset: 19n },
    '',
  ],
  ['is that of the records of another replica', 90, { ...FULL, bytes: 90 }, ''],
  ['is too low, and a replica is missing', 99, unmeasured('missing'), 'ac'],
  ['is too low, and a replica is short', 99, holdingOf(10, 19), 'ac'],
  ['is too low, and a replica has an overrun', 99, holdingOf(10, 21), 'ac'],
  ['is too low, and a replica has other offsets', 99, holdingOf(11, 21), 'ac'],
  ['is too low, and a replica has rot', 99, { ...FULL, status: 'rot' }, 'ac'],
  ['is too low, and a replica has a bad index', 99, { ...FULL, status: 'bad_index' }, 'abc'],
  [
    'is too low, and a replica has a record out of sequence',
    99,
    { ...FULL, files: [{ ...FILE, firstOutOfSequencePosition: 10 }] },
    'ac',
  ],
])('if the sealed size %s, credits the right replicas', (_, byteSize, b, sound) => {
  const reading = readingOf({ a: FULL, b, c: FULL }, sealedAt(byteSize));
  expect(replicasWithOtherSize(reading, RAFT_STATE).join('')).toBe(sound);
});

test.each([
  ['a snapshot', snapshotWith({})],
  ['an incomplete Raft state', snapshotWith({ isCurrent: false })],
  ['an uncertain entry', snapshotWith({ isCurrent: true }, { uncertain: 'uncommitted' })],
])('credits no replica with %s', (_, snapshot) => {
  expect(replicasWithOtherSize(readingOf({ a: FULL, b: FULL }, sealedAt(99)), snapshot)).toEqual(
    [],
  );
});

test.each<[string, number, CopyHolding, string[]]>([
  ['larger than the seal', 99, FULL, []],
  ['padded to the sealed size', 500, PADDED, ['a']],
  ['padded beyond the sealed size', 499, PADDED, []],
])('decides whether the only copy, which is %s, vouches for itself', (_, byteSize, a, sound) => {
  const reading = readingOf({ a, b: unmeasured('missing') }, sealedAt(byteSize));
  expect(replicasWithOtherSize(reading, RAFT_STATE)).toEqual(sound);
});

test('credits no replica if their records differ', () => {
  const copies = new Map([['b', copyPreviewOf({ rivals: ['a'] })]]);
  const reading = readingOf({ a: FULL, b: PADDED, c: FULL }, sealedAt(500), { copies });
  expect(replicasWithOtherSize(reading, RAFT_STATE)).toEqual([]);
});

test('credits neither a leftover nor an interrupted change', () => {
  const facts = { ...sealedAt(99), unfinished: new Map([['b', 'repair']]) };
  const reading = readingOf({ a: FULL, b: FULL, c: FULL }, facts, { leftovers: ['a'] });
  expect(replicasWithOtherSize(reading, RAFT_STATE)).toEqual([]);
});
