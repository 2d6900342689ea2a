import { decodeSidecar } from './sidecar.js';

/** No log file is as large: an entry behind that is damaged. */
const MOST_BYTES = 2n ** 40n;

/**
 * The offset behind the last record that an index tells of behind the good frames of its file; `null` if it tells of none.
 * So it is where a sealed file lost its end. A damaged entry would have to be wrong in its offset and in its position alike.
 *
 * @param nextOffset offset behind the last good frame, which ends at `validBytes`.
 */
export function endNamedBy(
  index: Uint8Array,
  nextOffset: bigint,
  validBytes: number,
  leastRecordBytes: number,
): bigint | null {
  let end: bigint | null = null;
  const from = BigInt(validBytes);
  for (const { offset, position } of decodeSidecar(index)) {
    const hasRoom = Number(offset - nextOffset) * leastRecordBytes <= position - from;
    const isBehind = offset >= nextOffset && position >= from && position < MOST_BYTES;
    if (isBehind && hasRoom && (end === null || offset >= end)) end = offset + 1n;
  }
  return end;
}
