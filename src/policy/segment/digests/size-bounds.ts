import { compareBigints, larger, smaller } from '../../../basics/bigints.js';
import { MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import type { SizeBounds } from '../model/evidence.js';
import { holesOf, type Seal } from '../../../control-plane/seal.js';
import type { DigestedRange } from '../model/digested-range.js';
import { skipRanges, type OffsetRange } from '../../../basics/offset-ranges.js';

/** Bounds the size of the records in `[start, end)` using one copy's ranges. */
export function sizeWithin(
  ranges: readonly DigestedRange[],
  start: bigint,
  end: bigint,
): SizeBounds {
  let least = 0;
  let most = 0;
  for (const { first, last, records, bytes } of ranges) {
    const share = Number(smaller(last + 1n, end) - larger(first, start));
    if (share <= 0) continue;
    least += share === records ? bytes : share * MIN_FRAME_BYTES;
    most += bytes - (records - share) * MIN_FRAME_BYTES;
  }
  return { least, most };
}

export const ANY_SIZE: SizeBounds = { least: 0, most: Infinity };

/**
 * Bounds the size of a sealed segment's records and reports the offsets that were not measured.
 *
 * @param isCertain the ranges contain only real records. Otherwise a size mismatch proves nothing.
 */
export function sizeAtSeal(
  ranges: readonly DigestedRange[],
  seal: Seal,
  isCertain: boolean,
): SizeBounds & { readonly unmeasured: OffsetRange | null } {
  const from = (first: bigint) =>
    first < seal.endOffset ? { first, last: seal.endOffset - 1n } : null;
  const { least, most, measuredEnd } = addUp(ranges, seal);
  if (least <= seal.byteSize && seal.byteSize <= most)
    return { least, most, unmeasured: from(measuredEnd) };
  return isCertain
    ? { least, most, unmeasured: null }
    : { ...ANY_SIZE, unmeasured: from(seal.startOffset) };
}

/**
 * Sums contiguous ranges from the segment's start, taken from any copies.
 *
 * @returns the bounds, and the offset up to which the size is exact.
 */
function addUp(
  ranges: readonly DigestedRange[],
  seal: Seal,
): SizeBounds & { readonly measuredEnd: bigint } {
  const { startOffset, endOffset } = seal;
  const holes = holesOf(seal);
  const bytesUpTo = new Map([[skipRanges(holes, startOffset), 0]]);
  let size = { ...ANY_SIZE, measuredEnd: startOffset };
  for (const range of ranges.toSorted((a, b) => compareBigints(a.first, b.first))) {
    const front = bytesUpTo.get(range.first);
    if (front === undefined) continue;
    bytesUpTo.set(skipRanges(holes, range.last + 1n), front + range.bytes);
    if (range.first >= endOffset || range.last < endOffset) continue;
    const { least, most } = sizeWithin([range], startOffset, endOffset);
    size = { least: front + least, most: front + most, measuredEnd: range.first };
  }
  const bytes = bytesUpTo.get(skipRanges(holes, endOffset));
  return bytes === undefined ? size : { least: bytes, most: bytes, measuredEnd: endOffset };
}
