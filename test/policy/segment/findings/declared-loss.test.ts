import { expect, test } from 'vitest';
import type { Seal } from '../../../../src/control-plane/seal.js';
import {
  endBeforeSegment,
  explainGap,
} from '../../../../src/policy/segment/findings/declared-loss.js';
import type { SegmentGap } from '../../../../src/policy/segment/model/copy-holding.js';

const SEAL: Seal = {
  startOffset: 0n,
  endOffset: 10n,
  byteSize: 0n,
  lost: [
    { from: 2n, count: 2n, bound: 'exact' },
    { from: 6n, count: 1n, bound: 'exact' },
  ],
};

function gap(first: bigint, last: bigint): SegmentGap {
  return { segment: 't-r0-s0', kind: 'missing', first, last, after: 'a', before: 'b' };
}

test.each<[string, SegmentGap, SegmentGap[], bigint[]]>([
  ['a lost stretch', gap(2n, 3n), [], [2n]],
  ['the end of a lost stretch', gap(3n, 3n), [], [3n]],
  ['one offset before a stretch', gap(1n, 3n), [gap(1n, 1n)], [2n]],
  ['one offset after a stretch', gap(2n, 4n), [gap(4n, 4n)], [2n]],
  ['the file between two stretches', gap(2n, 6n), [gap(4n, 5n)], [2n, 6n]],
  ['other offsets', gap(7n, 8n), [gap(7n, 8n)], []],
])('reports only the offsets of a gap that are not lost: %s', (_, found, gaps, declaredFrom) => {
  const explained = explainGap(found, SEAL);
  expect(explained.gaps).toEqual(gaps);
  expect(explained.declared.map(({ from }) => from)).toEqual(declaredFrom);
});

test('explains no overlap', () => {
  const overlap = { ...gap(2n, 3n), kind: 'overlap' } as const;
  expect(explainGap(overlap, SEAL).gaps).toEqual([overlap]);
  expect(explainGap(overlap, 'unknown').gaps).toEqual([overlap]);
});

test('marks a gap only if the metadata is missing', () => {
  expect(explainGap(gap(2n, 3n), 'unknown').gaps).toEqual([
    { ...gap(2n, 3n), mayBeDeclared: true },
  ]);
  expect(explainGap(gap(2n, 3n), 'none').gaps).toEqual([gap(2n, 3n)]);
});

const SKIP = 2n ** 40n;

test.each<[string, bigint, bigint, bigint]>([
  ['an ordinary seal', 6n, 4n, 6n],
  ["a copy at an operator's seal", 6n + SKIP, 6n, 6n],
  ["a short copy before an operator's seal", 6n + SKIP, 4n, 6n],
  ["an overrun of an operator's seal", 6n + SKIP, 11n, 6n],
  ["an ordinary seal after an operator's", 9n + SKIP, 7n + SKIP, 9n + SKIP],
  ['a jump of another size', 4n * SKIP, 6n, 4n * SKIP],
])('infers the end of a segment from the next one: %s', (_, nextStart, copyEnd, end) => {
  expect(endBeforeSegment(nextStart, copyEnd)).toBe(end);
});
