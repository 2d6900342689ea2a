/** An inclusive range of offsets. */
export interface Stretch {
  readonly first: bigint;
  readonly last: bigint;
}

export interface SegmentStretch extends Stretch {
  readonly segment: string;
}

/** Sorts ranges and merges overlapping or adjacent ones. */
export function joined(stretches: readonly Stretch[]): Stretch[] {
  const result: Stretch[] = [];
  for (const next of stretches.toSorted((a, b) => (a.first < b.first ? -1 : 1))) {
    const front = result.at(-1);
    if (!front || next.first > front.last + 1n) result.push({ first: next.first, last: next.last });
    else if (next.last > front.last) result[result.length - 1] = { ...front, last: next.last };
  }
  return result;
}

/** Subtracts `others`, which must be sorted and disjoint, from one range. */
export function without({ first, last }: Stretch, others: readonly Stretch[]): Stretch[] {
  const rest: Stretch[] = [];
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
export function overlapping(stretches: readonly Stretch[], { first, last }: Stretch): Stretch[] {
  return stretches.flatMap((one) => {
    if (one.first > last || one.last < first) return [];
    return {
      first: one.first > first ? one.first : first,
      last: one.last < last ? one.last : last,
    };
  });
}

export function countOffsets(stretches: readonly Stretch[]): bigint {
  return stretches.reduce((sum, { first, last }) => sum + last - first + 1n, 0n);
}

/** Subtracts `others`, which must be sorted and disjoint, from each range. */
export function allWithout(stretches: readonly Stretch[], others: readonly Stretch[]): Stretch[] {
  return stretches.flatMap((stretch) => without(stretch, others));
}

export function includes(stretches: readonly Stretch[], offset: bigint): boolean {
  return stretches.some(({ first, last }) => first <= offset && offset <= last);
}

/** The first offset and the exclusive end. */
export function edgesOf({ first, last }: Stretch): bigint[] {
  return [first, last + 1n];
}

/** More records than any segment contains. A larger gap indicates a misnamed file. */
export const LARGEST_HOLE = 30_000_000;
