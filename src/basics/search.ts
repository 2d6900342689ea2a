/**
 * Binary search for the first index at which `isBefore` is false, or `length` if there is none. All
 * indexes that satisfy `isBefore` must come first.
 */
export function partitionPoint(length: number, isBefore: (index: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
