import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { SizeBounds } from '../model/evidence.js';
import type { Seal } from '../seal/seal-decision.js';
import type { HeldRange } from '../model/held-range.js';
import type { Stretch } from '../common/offset-ranges.js';

/** The bytes of the records from one offset up to another, as far as the ranges of one copy tell. */
export function sizeWithin(ranges: readonly HeldRange[], start: bigint, end: bigint): SizeBounds {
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
 * What a sealed segment's records take, and the offsets that leave open whether that is the recorded size.
 *
 * @param isCertain the ranges hold nothing but the records that count: else another size proves nothing.
 */
export function sizeAtSeal(
  ranges: readonly HeldRange[],
  seal: Seal,
  isCertain: boolean,
): SizeBounds & { readonly unmeasured: Stretch | null } {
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
 * The bytes of a sealed segment's records, by ranges of any copies that follow on each other from its start.
 *
 * @returns also the offset up to which they are measured.
 */
function addUp(
  ranges: readonly HeldRange[],
  { startOffset, endOffset }: Seal,
): SizeBounds & { readonly measuredEnd: bigint } {
  const bytesUpTo = new Map([[startOffset, 0]]);
  let size = { ...ANY_SIZE, measuredEnd: startOffset };
  for (const range of ranges.toSorted((a, b) => compareBigints(a.first, b.first))) {
    const front = bytesUpTo.get(range.first);
    if (front === undefined) continue;
    bytesUpTo.set(range.last + 1n, front + range.bytes);
    if (range.first >= endOffset || range.last < endOffset) continue;
    const { least, most } = sizeWithin([range], startOffset, endOffset);
    size = { least: front + least, most: front + most, measuredEnd: range.first };
  }
  const bytes = bytesUpTo.get(endOffset);
  return bytes === undefined ? size : { least: bytes, most: bytes, measuredEnd: endOffset };
}
