import { isAllZero, readBytes, type ByteSource } from '../scan/byte-source.js';
import { FRAME_HEADER_BYTES, KEY_LENGTH_AT, MIN_FRAME_BYTES, MIN_PAYLOAD_BYTES } from './frame.js';
import { readU32, startsWithMagic, readFrameHead, frameChecksumMatches } from './frame-header.js';
import { readStoredRecord } from './stored-record.js';

/** Maximum number of headers to parse in a corrupt record. */
export const HEADER_LIMIT = 1024;

/**
 * Determines where corrupt records end, so that a valid frame embedded in a record's value is not
 * mistaken for a record of the log.
 *
 * A record's length is stored twice: in the frame header and as the sum of its field lengths.
 * Either may be corrupt, so a length is trusted only if the other length, the checksum or the
 * following bytes confirm it.
 */
export class DamagedRecords {
  readonly #source: ByteSource;
  /** Limits total checksum work to four times the file size. */
  #budgetBytes: number;

  constructor(source: ByteSource) {
    this.#source = source;
    this.#budgetBytes = source.size * 4;
  }

  /**
   * @param position start of the corrupt record, which is the end of the preceding frame.
   * @returns `null` if neither length can be trusted, for example in a zeroed region.
   */
  endOf(position: number): number | null {
    const source = this.#source;
    if (position + MIN_FRAME_BYTES > source.size) return null;
    const front = readBytes(source, position, MIN_FRAME_BYTES);
    // Zeros would parse as a record with empty fields.
    if (isAllZero(front)) return null;
    const head = front.subarray(0, FRAME_HEADER_BYTES);
    const length = readU32(head, 2);
    const claimedEnd = position + FRAME_HEADER_BYTES + length;

    const byFields = readStoredRecord(source, position, source.size, HEADER_LIMIT)?.fieldsEnd;
    if (byFields !== undefined) {
      const agrees =
        byFields === claimedEnd ||
        this.#checksumMatches(position, byFields, readU32(head, 6)) ||
        (this.#isValidFrame(byFields) && !this.#leadsToFrame(head, claimedEnd));
      if (agrees) return byFields;
    }
    if (!startsWithMagic(head) || length < MIN_PAYLOAD_BYTES) return null;
    if (claimedEnd > source.size) {
      return fieldsRunPastFile(source, position, claimedEnd) ? source.size : null;
    }
    return this.#isFrameBoundary(claimedEnd) ? claimedEnd : null;
  }

  /** Whether `position` is the end of the file or the start of a possibly corrupt frame. */
  #isFrameBoundary(position: number): boolean {
    const leftBytes = this.#source.size - position;
    return (
      leftBytes === 0 || (leftBytes >= 2 && startsWithMagic(readBytes(this.#source, position, 2)))
    );
  }

  /**
   * Whether the header's length leads to a valid frame. If so, that single length is more likely to
   * be correct than all the field lengths.
   */
  #leadsToFrame(head: Uint8Array, claimedEnd: number): boolean {
    return (
      startsWithMagic(head) &&
      readU32(head, 2) >= MIN_PAYLOAD_BYTES &&
      this.#isValidFrame(claimedEnd)
    );
  }

  #isValidFrame(position: number): boolean {
    const head = readFrameHead(this.#source, position);
    return head !== null && this.#checksumMatches(position, head.end, head.checksum);
  }

  #checksumMatches(position: number, end: number, checksum: number): boolean {
    const payloadBytes = end - position - FRAME_HEADER_BYTES;
    if (payloadBytes > this.#budgetBytes) return false;
    this.#budgetBytes -= payloadBytes;
    return frameChecksumMatches(this.#source, { position, end, checksum });
  }
}

/** Whether the key or value also extends past the end of the file, confirming a torn write. */
function fieldsRunPastFile(source: ByteSource, position: number, claimedEnd: number): boolean {
  let at = position + FRAME_HEADER_BYTES + KEY_LENGTH_AT;
  for (let field = 0; field < 2 && at + 4 <= source.size; field++) {
    at += 4 + readU32(readBytes(source, at, 4), 0);
  }
  return at > source.size && at <= claimedEnd;
}
