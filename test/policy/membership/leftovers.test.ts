import { expect, test } from 'vitest';
import { findLeftovers } from '../../../src/policy/membership/reused-names.js';
import { NO_MARKERS, type SegmentTarget } from '../../../src/policy/model/assessment-request.js';
import type { FileOutline, Source } from '../../../src/policy/model/outline.js';

type Copy = Partial<FileOutline> & { readonly time: bigint; readonly fenced?: boolean };

const REPLICAS = ['a', 'b', 'c'];
const LIVE: Copy = { time: 2n, validBytes: 50 };
const OLD: Copy = { time: 1n, validBytes: 100 };
const SHORT: Copy = { time: 1n, validBytes: 70 };
const DELETED = {
  name: 't-r0-s0',
  startOffset: 0n,
  replicaSet: ['c', 'x'],
  byteSize: 100n,
};
const sealedAt = (byteSize: bigint) => ({
  activeFrom: null,
  seal: { startOffset: 0n, endOffset: 1n, byteSize },
});

/** The primary is `a`. Nodes outside `REPLICAS` have stray copies. */
function leftoversOf(byNode: Record<string, Copy>, changes: Partial<SegmentTarget>): string {
  const [names, copies] = [Object.keys(byNode), Object.values(byNode)];
  const target = {
    seal: null,
    activeFrom: 0n,
    primary: 'a',
    absent: [],
    without: [],
    earlier: [DELETED],
    ...changes,
  };
  const outline = {
    sources: names.map((name): Source => ({
      name,
      role: REPLICAS.includes(name) ? 'replica' : 'stray',
    })),
    files: copies.map(
      (copy, source) => ({ source, baseOffset: 0n, records: 1, ...copy }) as FileOutline,
    ),
    runs: [],
  };
  const replicas = REPLICAS.filter((name) => !target.absent.includes(name)).map((name) => ({
    ...NO_MARKERS,
    fenced: byNode[name]?.fenced === true,
    exists: name in byNode,
    source: name in byNode ? names.indexOf(name) : null,
  }));
  const firstTimestamp = (source: number) => copies[source]?.time ?? null;
  return [...findLeftovers({ outline, firstTimestamp }, replicas, target)]
    .map((at) => names[at])
    .join();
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
])('the leftovers if %s', (_, copies, target, expected) => {
  expect(leftoversOf(copies, target)).toBe(expected);
});
