/** A byte range in which a file differs from the first file of its lockstep read. */
export interface Deviation {
  readonly position: number;
  readonly bytes: number;
  readonly sha256: string;
}

/**
 * How a file differs from the reference file of a lockstep read. Two files with the same reference
 * are equal wherever their deviations match.
 */
export interface FileDiff {
  /** Index of the reference file, which was read first. */
  readonly family: number;
  readonly deviations: readonly Deviation[];
}

/** Whether two files are known to be equal in a byte range, without reading them again. */
export function areKnownEqual(
  a: FileDiff | null,
  b: FileDiff | null,
  position: number,
  bytes: number,
): boolean {
  if (!a || a.family !== b?.family) return false;
  const within = ({ deviations }: FileDiff): string =>
    deviations
      .filter((one) => one.position < position + bytes && one.position + one.bytes > position)
      .map((one) => `${one.position} ${one.sha256}`)
      .join();
  return within(a) === within(b);
}
