import { decodeSidecar } from './sidecar.js';

/** No log file is this large, so an entry with a higher position is corrupt. */
const MAX_FILE_BYTES = 2n ** 40n;

/**
 * Returns the offset after the last indexed record beyond the file's valid frames, or `null` if
 * there is none. Such entries reveal that a sealed file lost its tail. A false result would require
 * both the offset and the position of an entry to be corrupt.
 * @param nextOffset offset after the last valid frame, which ends at `validBytes`.
 */
export function indexedEndOffset(
  index: Uint8Array,
  nextOffset: bigint,
  validBytes: number,
  minRecordBytes: number,
): bigint | null {
  let end: bigint | null = null;
  const from = BigInt(validBytes);
  for (const { offset, position } of decodeSidecar(index)) {
    const recordsFit = Number(offset - nextOffset) * minRecordBytes <= position - from;
    const isPastValidEnd = offset >= nextOffset && position >= from && position < MAX_FILE_BYTES;
    if (isPastValidEnd && recordsFit && (end === null || offset >= end)) end = offset + 1n;
  }
  return end;
}
