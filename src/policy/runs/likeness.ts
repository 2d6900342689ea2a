/** Bytes in which a file is not as the first of those that were read in step with it. */
export interface Deviation {
  readonly position: number;
  readonly bytes: number;
  readonly sha256: string;
}

/** What reading files in step has told of one: two of a family are the same wherever they deviate alike, or not at all. */
export interface Likeness {
  /** The number of the file that was read first. */
  readonly family: number;
  readonly deviations: readonly Deviation[];
}

/** Whether two files are known to have the same bytes in a range, without another look. */
export function areAlike(
  a: Likeness | null,
  b: Likeness | null,
  position: number,
  bytes: number,
): boolean {
  if (!a || a.family !== b?.family) return false;
  const within = ({ deviations }: Likeness): string =>
    deviations
      .filter((one) => one.position < position + bytes && one.position + one.bytes > position)
      .map((one) => `${one.position} ${one.sha256}`)
      .join();
  return within(a) === within(b);
}
