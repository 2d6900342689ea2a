/*
 * Since 0.30, the server stamps each record that has a TTL with the header `malachi-expires-at-ms`. The stamp is
 * valid if the header occurs once, and its value has 1 to 15 decimal digits. Any other record never expires.
 * A manifest of version 3 counts the valid stamps.
 */
import { FRAME_HEADER_BYTES, KEY_LENGTH_AT } from '../frame/frame.js';
import { readU32 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';

export const STAMP_HEADER = 'malachi-expires-at-ms';
const STAMP_NAME = Buffer.from(STAMP_HEADER);
export const STAMP_NAME_BYTES = STAMP_NAME.length;
const MAX_DIGITS = 15;
const DIGIT_ZERO = 0x30;
const NO_STAMP = -1;
const LENGTH_BYTES = 4;
const TIMESTAMP_BYTES = 8;

/** The valid stamps of a file. */
export interface Expiry {
  /** The number of stamped records. */
  readonly stamped: bigint;
  /** The greatest stamp in epoch milliseconds, or 0 if there is none. */
  readonly latest: bigint;
}

/** `Expiry` for a part of a file. A stamp of 15 digits is less than 2^53, so a number is exact. */
export interface StampCount {
  readonly stamped: number;
  readonly latest: number;
}

/** Counts the valid stamps in frames whose checksums were verified. The WebAssembly kernel has a faster count. */
export class StampCounter {
  #stamped = 0;
  #latest = 0;

  get expiry(): Expiry {
    return { stamped: BigInt(this.#stamped), latest: BigInt(this.#latest) };
  }

  /** Adds stamps that were counted elsewhere. */
  add({ stamped, latest }: StampCount): void {
    this.#stamped += stamped;
    this.#latest = Math.max(this.#latest, latest);
  }

  /** Counts consecutive record frames. A malformed payload has no stamp. */
  addFrames(frames: Uint8Array): void {
    const view = viewOf(frames);
    for (let frame = 0; frame < frames.length;) {
      const payload = frame + FRAME_HEADER_BYTES;
      const end = payload + view.getUint32(frame + 2);
      const valueAt = fieldEnd(view, payload + KEY_LENGTH_AT, end);
      this.#addHeaders(view, fieldEnd(view, valueAt, end), end, false);
      frame = end;
    }
  }

  /** Counts one record frame of any size, without reading its key and value. */
  addLargeFrame(source: ByteSource, position: number, end: number): void {
    let at = position + FRAME_HEADER_BYTES + KEY_LENGTH_AT;
    for (let fields = 2; fields > 0 && at + LENGTH_BYTES <= end; fields--) {
      at += LENGTH_BYTES + readU32(readBytes(source, at, LENGTH_BYTES), 0);
    }
    if (at < end) this.#addHeaders(viewOf(readBytes(source, at, end - at)), 0, end - at, false);
  }

  /** Counts the entries of a batch, which must be well formed. `batch/entries.ts` has their layout. */
  addEntries(entries: Uint8Array): void {
    const view = viewOf(entries);
    const end = entries.length;
    for (let at = 0; at < end;) {
      const hasKey = view.getUint8(at + 1) === 1;
      const valueAt = hasKey ? fieldEnd(view, at + 2, end) : at + 2;
      at = this.#addHeaders(view, fieldEnd(view, valueAt, end) + TIMESTAMP_BYTES, end, true);
    }
  }

  /**
   * Counts the stamp of one record, and returns the end of its headers.
   *
   * @param from the position of the header count.
   * @param hasFlags a presence flag precedes each name and value, as in a batch.
   */
  #addHeaders(view: DataView, from: number, end: number, hasFlags: boolean): number {
    if (from + LENGTH_BYTES > end) return end;
    let at = from + LENGTH_BYTES;
    let occurrences = 0;
    let stamp = NO_STAMP;
    for (let headers = view.getUint32(from); headers > 0; headers--) {
      const hasName = !hasFlags || view.getUint8(at++) === 1;
      const nameAt = at + LENGTH_BYTES;
      if (hasName) at = fieldEnd(view, at, end);
      const nameEnd = at;

      const hasValue = !hasFlags || view.getUint8(at++) === 1;
      const valueAt = at + LENGTH_BYTES;
      if (hasValue) at = fieldEnd(view, at, end);
      if (at > end) return end;

      if (nameEnd - nameAt === STAMP_NAME_BYTES && isStampName(view, nameAt)) {
        occurrences++;
        stamp = parseDigits(view, valueAt, at);
      }
    }

    if (occurrences === 1 && stamp !== NO_STAMP) this.add({ stamped: 1, latest: stamp });
    return at;
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The end of the length-prefixed field at `at`. It exceeds `end` if the field does not fit. */
function fieldEnd(view: DataView, at: number, end: number): number {
  return at + LENGTH_BYTES > end ? end + 1 : at + LENGTH_BYTES + view.getUint32(at);
}

function isStampName(view: DataView, at: number): boolean {
  for (let n = 0; n < STAMP_NAME_BYTES; n++) {
    if (view.getUint8(at + n) !== STAMP_NAME[n]) return false;
  }
  return true;
}

function parseDigits(view: DataView, from: number, end: number): number {
  if (end <= from || end - from > MAX_DIGITS) return NO_STAMP;
  let value = 0;
  for (let at = from; at < end; at++) {
    const digit = view.getUint8(at) - DIGIT_ZERO;
    if (digit < 0 || digit > 9) return NO_STAMP;
    value = value * 10 + digit;
  }
  return value;
}
