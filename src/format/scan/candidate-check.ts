import type { Interruptible } from '../../basics/interruptible.js';
import type { ByteSource } from './byte-source.js';
import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, KEY_LENGTH_AT } from '../frame/frame.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { PageCache } from './page-cache.js';
import { PrefixChecksums } from '../frame/prefix-checksums.js';

const PIECE_BYTES = 256 * 1024;
/** Payloads up to this size are always read directly; a table lookup costs about the same. */
const SHORT_BYTES = PIECE_BYTES / 64;
/** Budget for direct reads: this many bytes plus `ALLOWED_FACTOR` times the bytes searched. */
const ALLOWED_BYTES = 8 * 1024 * 1024;
const ALLOWED_FACTOR = 4;
/** Longer header lists are parsed only after the checksum has been verified. */
const SHORT_LIST = 4;
const FIELDS_PER_YIELD = 1_000_000;

/**
 * Verifies candidate frames. Adversarial data can contain a candidate every few bytes, each
 * declaring megabytes of payload, so reading every payload would take quadratic time. Once the read
 * budget is spent, checksums come from a prefix table instead.
 */
export class CandidateCheck {
  readonly #source: ByteSource;
  readonly #searchedFrom: number;
  readonly #pages: PageCache;
  #allocatedPiece: Buffer | null = null;
  #readBytes = 0;
  #prefixes: PrefixChecksums | null = null;

  /** @param searchedFrom where the search starts. */
  constructor(source: ByteSource, searchedFrom: number) {
    this.#source = source;
    this.#searchedFrom = searchedFrom;
    this.#pages = new PageCache(source);
  }

  /** Allocated on first use: the payloads of a small file are all in the kernel's window. */
  get #piece(): Buffer {
    return (this.#allocatedPiece ??= Buffer.allocUnsafe(PIECE_BYTES));
  }

  /** Big-endian u64 at a position. */
  u64(position: number): bigint {
    return (BigInt(this.#pages.u32(position)) << 32n) | BigInt(this.#pages.u32(position + 4));
  }

  /**
   * Runs the cheap structural checks. Returns `refused` for a malformed candidate, `checksum` if
   * only the checksum remains to be verified, or `headers` if a long header list must be parsed
   * too.
   * @param position start of the candidate. Its payload must fit in the file.
   */
  precheck(position: number, length: number): 'refused' | 'checksum' | 'headers' {
    const listAt = this.#headerListAt(position, length);
    if (listAt === null) return 'refused';
    const count = this.#pages.u32(listAt);
    const end = position + FRAME_HEADER_BYTES + length;
    if (count * 8 > end - listAt - 4) return 'refused';
    if (count > SHORT_LIST) return 'headers';
    let at: number | null = listAt + 4;
    for (let n = 0; n < count * 2 && at !== null; n++) at = this.#fieldEnd(at, end);
    return at === null ? 'refused' : 'checksum';
  }

  /**
   * Returns the payload's checksum from the window or the table, or `null` if the payload must be
   * read first.
   * @param at start of the candidate in the kernel's window.
   * @param end number of window bytes that contain file data.
   */
  checksumNow(
    position: number,
    length: number,
    kernel: FrameKernel,
    at: number,
    end: number,
  ): number | null {
    if (length > SHORT_BYTES) {
      if (this.#prefixes) return this.#prefixes.checksum(position + FRAME_HEADER_BYTES, length);
      if (!this.#mayRead(position, length)) return null;
    }
    if (at + FRAME_HEADER_BYTES + length > end) return null;
    if (length > SHORT_BYTES) this.#readBytes += length;
    return kernel.checksum(at + FRAME_HEADER_BYTES, length);
  }

  /** Computes the checksum by reading the payload or building the table. Yields periodically. */
  *checksum(position: number, length: number): Interruptible<number> {
    const payloadAt = position + FRAME_HEADER_BYTES;
    if (length > SHORT_BYTES && !this.#mayRead(position, length)) {
      this.#prefixes = yield* PrefixChecksums.build(
        this.#source,
        this.#pages,
        position,
        this.#piece,
      );
      return this.#prefixes.checksum(payloadAt, length);
    }
    this.#readBytes += length;
    let checksum = 0;
    for (let at = payloadAt; at < payloadAt + length; at += this.#piece.length) {
      const leftBytes = payloadAt + length - at;
      const piece = this.#piece.subarray(0, Math.min(this.#piece.length, leftBytes));
      this.#source.readInto(piece, at);
      checksum = crc32(piece, checksum);
      yield position;
    }
    return checksum;
  }

  /**
   * Validates a long header list known to have at least 8 bytes per header. Yields periodically.
   */
  *headersParse(position: number, length: number): Interruptible<boolean> {
    const listAt = this.#headerListAt(position, length);
    if (listAt === null) return false;
    const fields = this.#pages.u32(listAt) * 2;
    const end = position + FRAME_HEADER_BYTES + length;
    let at: number | null = listAt + 4;
    for (let n = 0; n < fields; n++) {
      at = this.#fieldEnd(at, end);
      if (at === null) return false;
      if (n % FIELDS_PER_YIELD === 0) yield position;
    }
    return true;
  }

  /** Whether reading this payload directly stays within the budget. */
  #mayRead(position: number, length: number): boolean {
    const searchedBytes = position - this.#searchedFrom;
    return this.#readBytes + length <= ALLOWED_BYTES + searchedBytes * ALLOWED_FACTOR;
  }

  /** Position of the header count, or `null` if it would be outside the payload. */
  #headerListAt(position: number, length: number): number | null {
    const end = position + FRAME_HEADER_BYTES + length;
    const keyEnd = this.#fieldEnd(position + FRAME_HEADER_BYTES + KEY_LENGTH_AT, end);
    const valueEnd = keyEnd === null ? null : this.#fieldEnd(keyEnd, end);
    return valueEnd === null || valueEnd + 4 > end ? null : valueEnd;
  }

  #fieldEnd(at: number, end: number): number | null {
    if (at + 4 > end) return null;
    const fieldEnd = at + 4 + this.#pages.u32(at);
    return fieldEnd > end ? null : fieldEnd;
  }
}
