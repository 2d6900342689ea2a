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
  /** For a file that was read on its own: the digests of its first blocks. The files of one read share the key. */
  readonly blocks?: readonly string[];
}

export const DIGEST_BLOCK_BYTES = 256 * 1024;

/** Whether two files are known to be equal in a byte range, without reading them again. */
export function areKnownEqual(
  a: FileDiff | null,
  b: FileDiff | null,
  position: number,
  bytes: number,
): boolean {
  if (a?.blocks && b?.blocks) return areEqualBlocks(a.blocks, b.blocks, position, bytes);
  if (!a || a.family !== b?.family) return false;
  const within = ({ deviations }: FileDiff): string =>
    deviations
      .filter((one) => one.position < position + bytes && one.position + one.bytes > position)
      .map((one) => `${one.position} ${one.sha256}`)
      .join();
  return within(a) === within(b);
}

function areEqualBlocks(
  a: readonly string[],
  b: readonly string[],
  position: number,
  bytes: number,
): boolean {
  const first = Math.floor(position / DIGEST_BLOCK_BYTES);
  const end = Math.ceil((position + bytes) / DIGEST_BLOCK_BYTES);
  return end <= a.length && a.slice(first, end).every((digest, at) => digest === b[first + at]);
}
