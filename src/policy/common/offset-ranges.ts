/** Offsets, ends included. */
export interface Stretch {
  readonly first: bigint;
  readonly last: bigint;
}

export interface SegmentStretch extends Stretch {
  readonly segment: string;
}

/** Joins what overlaps or touches; `stretches` may be in any order. */
export function joined(stretches: readonly Stretch[]): Stretch[] {
  const result: Stretch[] = [];
  for (const next of stretches.toSorted((a, b) => (a.first < b.first ? -1 : 1))) {
    const front = result.at(-1);
    if (!front || next.first > front.last + 1n) result.push({ first: next.first, last: next.last });
    else if (next.last > front.last) result[result.length - 1] = { ...front, last: next.last };
  }
  return result;
}

/** What is left of a stretch without others, which are in order and apart. */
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

/** What of some stretches lies in another one. */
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

/** What is left of stretches without others, which are in order and apart. */
export function allWithout(stretches: readonly Stretch[], others: readonly Stretch[]): Stretch[] {
  return stretches.flatMap((stretch) => without(stretch, others));
}

export function includes(stretches: readonly Stretch[], offset: bigint): boolean {
  return stretches.some(({ first, last }) => first <= offset && offset <= last);
}

/** Its first offset, and the one behind its last. */
export function edgesOf({ first, last }: Stretch): bigint[] {
  return [first, last + 1n];
}

/** In records, and more than any segment holds: a larger one comes from a file's wrong name. */
export const LARGEST_HOLE = 30_000_000;
