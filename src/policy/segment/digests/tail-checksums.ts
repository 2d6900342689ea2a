import { larger, smaller } from '../../../basics/bigints.js';
import type { DigestedRange } from '../model/digested-range.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';

/*
 * Copies of an active segment end at different offsets, so the digest of the shorter copy's last
 * range has no counterpart. The CRC-32 values of the most recent records make that range
 * comparable.
 */

const TAIL_RECORDS = 32_768;
const CRC_BYTES = 4;

/** A ring buffer of the checksums of a copy's most recent records. */
export class TailChecksums {
  readonly #ring = new DataView(Buffer.allocUnsafeSlow(TAIL_RECORDS * CRC_BYTES).buffer);
  #count = 0;

  add(crc: number): void {
    this.#ring.setUint32((this.#count++ % TAIL_RECORDS) * CRC_BYTES, crc);
  }

  /**
   * Adds `checksums` to the ranges that the buffer covers. The ranges must contain exactly the
   * added records.
   */
  attachTo(ranges: readonly DigestedRange[]): DigestedRange[] {
    const used = Buffer.from(this.#ring.buffer, 0, Math.min(this.#count, TAIL_RECORDS) * CRC_BYTES);
    const oldest = (this.#count % TAIL_RECORDS) * CRC_BYTES;
    const bytes = Buffer.concat([used.subarray(oldest), used.subarray(0, oldest)]);
    let end = bytes.length - this.#count * CRC_BYTES;
    return ranges.map((range) => {
      const start = end;
      end += range.records * CRC_BYTES;
      return start < 0 ? range : { ...range, checksums: bytes.toString('base64', start, end) };
    });
  }
}

/** Whether the copies agree on all shared records in `offsets`. False if checksums are missing. */
export function checksumsAgree(
  copies: readonly { readonly ranges: readonly DigestedRange[] }[],
  offsets: OffsetRange,
): boolean {
  const byOffset = new Map<bigint, number>();
  for (const { first, last, checksums = '' } of copies.flatMap(({ ranges }) => ranges)) {
    if (last < offsets.first || first > offsets.last) continue;
    const bytes = Buffer.from(checksums, 'base64');
    if (bytes.length !== Number(last - first + 1n) * CRC_BYTES) return false;
    for (let at = larger(first, offsets.first); at <= smaller(last, offsets.last); at++) {
      const crc = bytes.readUInt32BE(Number(at - first) * CRC_BYTES);
      if ((byOffset.get(at) ?? crc) !== crc) return false;
      byOffset.set(at, crc);
    }
  }
  return true;
}
