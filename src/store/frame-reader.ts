import { readBytes, type ByteSource } from '../format/scan/byte-source.js';
import { crc32 } from '../format/frame/crc32.js';
import { decodePayload, FRAME_HEADER_BYTES, type SegmentRecord } from '../format/frame/frame.js';
import { classifyFrameStart, readU32, frameChecksumMatches } from '../format/frame/frame-header.js';

/** A record and the byte position of its frame. */
export interface FoundRecord {
  readonly position: number;
  /** Total frame size, including the header. */
  readonly frameBytes: number;
  readonly record: SegmentRecord;
}

const WINDOW_BYTES = 256 * 1024;

/** Decodes a file's records through a read-ahead buffer. */
export class FrameReader {
  readonly #source: ByteSource;
  #window: Uint8Array = new Uint8Array(0);
  #windowAt = 0;

  constructor(source: ByteSource) {
    this.#source = source;
  }

  /**
   * Decodes the record at `position`. Its fields do not share memory with the read buffer.
   *
   * @returns `null` if no intact frame starts there.
   * @throws StorageError if the source cannot be read.
   */
  at(position: number): FoundRecord | null {
    const remaining = this.#source.size - position;
    const head = this.#bytes(position, Math.min(FRAME_HEADER_BYTES, remaining));
    if (classifyFrameStart(head, remaining) !== 'frame') return null;
    const length = readU32(head, 2);
    const payload = this.#payload(position, length, readU32(head, 6));
    const record = payload && decodePayload(payload);
    return record && { position, frameBytes: FRAME_HEADER_BYTES + length, record };
  }

  /** Returns the payload if its checksum matches. Verifies large payloads before allocating. */
  #payload(position: number, length: number, checksum: number): Uint8Array | null {
    const payloadAt = position + FRAME_HEADER_BYTES;
    if (length > WINDOW_BYTES) {
      return frameChecksumMatches(this.#source, { position, end: payloadAt + length, checksum })
        ? readBytes(this.#source, payloadAt, length)
        : null;
    }
    const payload = this.#bytes(payloadAt, length);
    return crc32(payload) === checksum ? payload.slice() : null;
  }

  /** The range must be within the source and no longer than `WINDOW_BYTES`. */
  #bytes(position: number, length: number): Uint8Array {
    const from = position - this.#windowAt;
    if (from < 0 || from + length > this.#window.length) {
      const windowBytes = Math.min(WINDOW_BYTES, this.#source.size - position);
      this.#window = readBytes(this.#source, position, windowBytes);
      this.#windowAt = position;
      return this.#window.subarray(0, length);
    }
    return this.#window.subarray(from, from + length);
  }
}
