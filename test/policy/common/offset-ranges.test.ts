import { expect, test } from 'vitest';
import { commonRanges, type OffsetRange } from '../../../src/basics/offset-ranges.js';

function rangesOf(text: string): OffsetRange[] {
  return [...text.matchAll(/(\d+)-(\d+)/g)].map(([, first = '', last = '']) => ({
    first: BigInt(first),
    last: BigInt(last),
  }));
}

test.each([
  ['an empty list', '', '0-9', ''],
  ['empty bounds', '0-9', '', ''],
  ['adjacent ranges', '0-4', '5-9', ''],
  ['ranges that share one offset', '0-5', '5-9', '5-5'],
  ['several ranges on both sides', '0-3 6-9', '2-7 9-12', '2-3 6-7 9-9'],
  ['unsorted bounds in their order, without merging', '0-9', '5-6 3-4', '5-6 3-4'],
])('intersects %s', (_, ranges, bounds, expected) => {
  expect(commonRanges(rangesOf(ranges), rangesOf(bounds))).toEqual(rangesOf(expected));
});
