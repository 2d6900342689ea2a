/* The offsets of a row's records. They are consecutive, unless the seal declares holes. */
import { countOffsets, subtractFromRange, type OffsetRange } from '../../basics/offset-ranges.js';
import type { Integer, SegmentRow } from './model.js';

function holesIn({ holes = [] }: SegmentRow): OffsetRange[] {
  return holes.map(({ first, last }) => ({ first: BigInt(first), last: BigInt(last) }));
}

/** The offsets of the segment's first `records` records. Empty if there are none, or their offsets are unknown. */
export function offsetsOfFirst(records: Integer | null, row: SegmentRow): OffsetRange[] {
  if (row.start === null || records === null) return [];

  const first = BigInt(row.start);
  const skipped: OffsetRange[] = [];
  const lastOffset = (): bigint => first + BigInt(records) + countOffsets(skipped) - 1n;
  for (const hole of holesIn(row)) if (hole.first <= lastOffset()) skipped.push(hole);
  return subtractFromRange({ first, last: lastOffset() }, skipped);
}
