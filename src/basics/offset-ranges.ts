/** An inclusive range of offsets. */
export interface OffsetRange {
  readonly first: bigint;
  readonly last: bigint;
}

export interface SegmentOffsetRange extends OffsetRange {
  readonly segment: string;
}

/** Sorts ranges and merges overlapping or adjacent ones. */
export function mergeRanges(ranges: readonly OffsetRange[]): OffsetRange[] {
  const result: OffsetRange[] = [];
  for (const next of ranges.toSorted((a, b) => (a.first < b.first ? -1 : 1))) {
    const previous = result.at(-1);
    if (!previous || next.first > previous.last + 1n)
      result.push({ first: next.first, last: next.last });
    else if (next.last > previous.last)
      result[result.length - 1] = { ...previous, last: next.last };
  }
  return result;
}

/** Subtracts `others`, which must be sorted and disjoint, from one range. */
export function subtractFromRange(
  { first, last }: OffsetRange,
  others: readonly OffsetRange[],
): OffsetRange[] {
  const rest: OffsetRange[] = [];
  let next = first;
  for (const other of others) {
    if (other.first > last) break;
    if (other.first > next) rest.push({ first: next, last: other.first - 1n });
    if (other.last >= next) next = other.last + 1n;
  }
  if (next <= last) rest.push({ first: next, last });
  return rest;
}

/** Clips each range to the given bounds and drops ranges outside them. */
export function intersectRanges(
  ranges: readonly OffsetRange[],
  { first, last }: OffsetRange,
): OffsetRange[] {
  return ranges.flatMap((one) => {
    if (one.first > last || one.last < first) return [];
    return {
      first: one.first > first ? one.first : first,
      last: one.last < last ? one.last : last,
    };
  });
}

/** Intersects two lists of ranges. The result follows the order of `bounds` and is not merged. */
export function commonRanges(
  ranges: readonly OffsetRange[],
  bounds: readonly OffsetRange[],
): OffsetRange[] {
  return bounds.flatMap((one) => intersectRanges(ranges, one));
}

export function countOffsets(ranges: readonly OffsetRange[]): bigint {
  return ranges.reduce((sum, { first, last }) => sum + last - first + 1n, 0n);
}

/** Subtracts `others`, which must be sorted and disjoint, from each range. */
export function subtractRanges(
  ranges: readonly OffsetRange[],
  others: readonly OffsetRange[],
): OffsetRange[] {
  return ranges.flatMap((range) => subtractFromRange(range, others));
}

export function containsOffset(ranges: readonly OffsetRange[], offset: bigint): boolean {
  return ranges.some(({ first, last }) => first <= offset && offset <= last);
}

/** Returns the first offset from `offset` onward that is in none of the ranges, which must be merged. */
export function skipRanges(ranges: readonly OffsetRange[], offset: bigint): bigint {
  const range = ranges.find(({ first, last }) => first <= offset && offset <= last);
  return range ? range.last + 1n : offset;
}

/** The first offset and the exclusive end. */
export function edgesOf({ first, last }: OffsetRange): bigint[] {
  return [first, last + 1n];
}

/** More records than any segment contains. */
export const MAX_GAP_RECORDS = 30_000_000;

/** Whether a file's name is impossibly far from `expected`, the end of the files before it. */
export function isNamedTooFar(baseOffset: bigint, expected: bigint): boolean {
  return baseOffset - expected > MAX_GAP_RECORDS;
}
