import { expect, test } from 'vitest';
import { findLeftovers } from '../../../../src/policy/segment/proof/reused-names.js';
import type { SegmentTarget } from '../../../../src/policy/segment/model/assessment-request.js';
import {
  DELETED,
  LIVE,
  OLD,
  SHORT,
  historiesOf,
  sealedAt,
  type Copy,
} from '../../../helpers/records/histories.js';
import type { DeletedSegment } from '../../../../src/control-plane/listed-segment.js';

function leftoversOf(byNode: Record<string, Copy>, changes: Partial<SegmentTarget>): string {
  const { evidence, replicas, request, namesOf } = historiesOf(byNode, changes);
  return namesOf(findLeftovers(evidence, replicas, request));
}

const SNAPSHOT = { earlier: undefined };
const LATER = { ...OLD, baseOffset: 5n };
const ROTTED: Copy = { ...LIVE, verdict: 'rot' };
const ELSEWHERE = { ...DELETED, byteSize: 1n, replicaSet: [] };
const PROMOTED = { a: OLD, b: LIVE, c: LIVE };

/** The seal has the size of `OLD`, like the deleted segment. */
function promotedAfter(
  sealedAtTime: bigint,
  deletion: Partial<DeletedSegment> = {},
): Partial<SegmentTarget> {
  return { ...sealedAt(100n), earlier: [{ ...DELETED, sealedAt: sealedAtTime, ...deletion }] };
}

test.each<[string, Record<string, Copy>, Partial<SegmentTarget>, string]>([
  ['most replicas have other records', { a: LIVE, b: LIVE, c: SHORT, y: OLD }, {}, 'c,y'],
  [
    'a snapshot records no deletions',
    { a: LIVE, b: LIVE, c: SHORT, y: { ...OLD, time: 0n } },
    { earlier: undefined },
    'y',
  ],
  [
    'a stray copy is newer than the replicas',
    { a: OLD, b: OLD, y: LIVE },
    { earlier: undefined },
    '',
  ],
  [
    'a minority is newer, but predates the opening',
    { a: OLD, b: OLD, c: LIVE },
    { openedAt: 3n },
    '',
  ],
  ['a newer minority has the deleted size', { a: OLD, b: OLD, c: { ...OLD, time: 2n } }, {}, ''],
  [
    'a minority of another size predates the opening',
    { a: LIVE, b: LIVE, c: SHORT },
    { openedAt: 2n },
    'c',
  ],
  ['such a minority may be a second history', { a: LIVE, b: LIVE, c: SHORT }, { openedAt: 1n }, ''],
  [
    'a fast clock dates a copy of the deleted size',
    { a: LIVE, b: LIVE, c: OLD },
    { openedAt: 1n },
    'c',
  ],
  ['no deletion is recorded', { a: LIVE, b: LIVE, c: OLD }, { earlier: [] }, ''],
  [
    'the deleted segment started elsewhere',
    { a: LIVE, b: LIVE, c: OLD },
    { earlier: [{ ...DELETED, startOffset: 1n }] },
    '',
  ],
  ['the first record is corrupt', { a: LIVE, b: LIVE, c: { ...OLD, records: 0 } }, {}, ''],
  ['most replicas fit the deleted entry', { a: LIVE, b: OLD, c: OLD }, {}, ''],
  ['the primary is alone', { a: SHORT, b: LIVE, c: LIVE }, {}, ''],
  ['the primary alone fits the seal', { a: SHORT, b: LIVE, c: LIVE }, sealedAt(70n), ''],
  ['the primary alone does not fit the seal', { a: SHORT, b: LIVE, c: LIVE }, sealedAt(50n), 'a'],
  ['a failover has promoted the whole deleted segment', PROMOTED, promotedAfter(1n), 'a'],
  ['that primary began after the deleted seal', PROMOTED, promotedAfter(0n), ''],
  ['its rivals began before that seal too', PROMOTED, promotedAfter(2n), ''],
  ['that deletion is not committed', PROMOTED, promotedAfter(1n, { isUncommitted: true }), ''],
  ['that deletion has another size', PROMOTED, promotedAfter(1n, { byteSize: 99n }), ''],
  ['that primary has one rival', { a: OLD, b: LIVE }, promotedAfter(1n), ''],
  [
    'that primary is newer than its rivals',
    { a: { ...OLD, time: 3n }, b: LIVE, c: LIVE },
    promotedAfter(3n),
    '',
  ],
  ['a follower has the deleted size', { a: LIVE, c: OLD }, {}, 'c'],
  ['a follower has another size', { a: LIVE, c: SHORT }, {}, ''],
  ['an absent replica could make a majority', { a: LIVE, c: OLD }, { absent: ['b'] }, ''],
  ['the only copy has the deleted size', { c: OLD }, {}, ''],
  ['the only copy is also fenced', { c: { ...OLD, fenced: true } }, {}, 'c'],
  ['the only copy also fits the seal', { c: { ...OLD, fenced: true } }, sealedAt(100n), ''],
  ['the only copy starts before the segment', { c: SHORT }, { activeFrom: 1n }, 'c'],
  ['only a replica of the deleted segment has a copy', { x: SHORT }, {}, 'x'],
  ['such a copy agrees with a replica', { b: SHORT, x: SHORT }, {}, ''],
  ['only another node has a copy', { y: SHORT }, {}, ''],
  [
    'one of two replicas is read, beside a stray copy',
    { a: LIVE, y: OLD },
    { ...SNAPSHOT, replicas: 2, absent: ['b'] },
    '',
  ],
  ['both are read', { a: LIVE, b: LIVE, y: OLD }, { ...SNAPSHOT, replicas: 2 }, 'y'],
  [
    'the replicas start with a placeholder',
    { a: { ...LIVE, isFilled: true }, b: { ...LIVE, isFilled: true }, y: OLD },
    {},
    '',
  ],
  [
    'the minority starts with a placeholder',
    { a: LIVE, b: LIVE, c: { ...OLD, isFilled: true } },
    {},
    '',
  ],
  ['the minority has no timestamp', { a: LIVE, b: LIVE, c: { ...OLD, time: null } }, {}, ''],
  [
    'the minority has no named file',
    { a: LIVE, b: LIVE, y: { ...OLD, baseOffset: null } },
    SNAPSHOT,
    '',
  ],
  ['there is no metadata', { c: { ...OLD, fenced: true } }, { activeFrom: null }, ''],
  ['a donor differs from a snapshot', { a: LIVE, b: LIVE, donor: OLD }, SNAPSHOT, ''],
  ['a stray copy agrees with one replica', { a: LIVE, b: LIVE, c: OLD, y: OLD }, SNAPSHOT, ''],
  [
    'a stray copy is newer than one replica',
    { a: { time: 0n }, b: LIVE, c: LIVE, y: OLD },
    SNAPSHOT,
    '',
  ],
  ['a later copy is as old as the replicas', { a: OLD, b: OLD, y: LATER }, SNAPSHOT, 'y'],
  ['a later copy may complete a corrupt replica', { a: LIVE, b: ROTTED, y: LATER }, SNAPSHOT, ''],
  ['a copy of the same start cannot', { a: LIVE, b: ROTTED, y: OLD }, SNAPSHOT, 'y'],
  [
    'the replicas reach the seal',
    { a: LIVE, b: ROTTED, y: LATER },
    { ...SNAPSHOT, ...sealedAt(50n) },
    'y',
  ],
  [
    'the replicas end before the seal',
    { a: LIVE, b: LIVE, y: LATER },
    { ...SNAPSHOT, ...sealedAt(50n, 2n) },
    '',
  ],
  [
    'a replica has a gap between its files',
    { a: LIVE, b: { ...LIVE, nextFile: 2n }, y: LATER },
    SNAPSHOT,
    '',
  ],
  ['its files are adjacent', { a: LIVE, b: { ...LIVE, nextFile: 1n }, y: LATER }, SNAPSHOT, 'y'],
  ['a replica starts elsewhere', { a: LIVE, b: { ...LIVE, baseOffset: 1n }, y: OLD }, SNAPSHOT, ''],
  [
    'one of two deletions has the size',
    { a: LIVE, c: OLD },
    { earlier: [ELSEWHERE, DELETED], openedAt: 1n },
    'c',
  ],
  ['one of two deletions has the node', { x: SHORT }, { earlier: [ELSEWHERE, DELETED] }, 'x'],
  ['that node has the only copy of a sealed segment', { x: SHORT }, sealedAt(50n), ''],
  ['only a replica without records is fenced', { a: { time: null, fenced: true }, c: OLD }, {}, ''],
])('the leftovers if %s', (_, copies, target, expected) => {
  expect(leftoversOf(copies, target)).toBe(expected);
});

test.each([
  ['no newer record', 1n, [], 'a'],
  ['a newer record', 2n, [], ''],
  ['a newer record, and another deletion without a seal', 2n, [{ ...DELETED, byteSize: null }], ''],
])('the leftovers if the promoted copy has %s', (_, latest, others, expected) => {
  const { earlier = [], ...target } = promotedAfter(1n);
  const changes = { ...target, earlier: [...earlier, ...others] };
  const { evidence, replicas, request, namesOf } = historiesOf(PROMOTED, changes);
  const dated = {
    ...evidence,
    lastNewerOffset: (_source: number, time: bigint) => (latest > time ? 0n : null),
  };
  expect(namesOf(findLeftovers(dated, replicas, request))).toBe(expected);
});
