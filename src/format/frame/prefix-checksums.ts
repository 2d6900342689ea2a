import { itemAt } from '../../basics/lists.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { ByteSource } from '../scan/byte-source.js';
import { crc32OfSuffix } from './crc32-combine.js';
import { crc32 } from './crc32.js';
import { PAGE_BYTES, type PageCache } from '../scan/page-cache.js';

/** Bounds the table to 16 MiB. */
const MAX_ENTRIES = 4 * 1024 * 1024;

/** A file position and the checksum from the table's start up to that position. */
interface Cursor {
  position: number;
  checksum: number;
}

/**
 * Computes the checksum of any byte range in time independent of its length. One initial pass
 * stores the running checksum at fixed intervals.
 */
export class PrefixChecksums {
  readonly #pages: PageCache;
  readonly #start: number;
  readonly #stepBytes: number;
  readonly #table: Uint32Array;
  // Successive queries start, and often end, near each other, so both cursors are reused.
  readonly #from: Cursor;
  readonly #to: Cursor;

  private constructor(pages: PageCache, start: number, stepBytes: number, table: Uint32Array) {
    this.#pages = pages;
    this.#start = start;
    this.#stepBytes = stepBytes;
    this.#table = table;
    this.#from = { position: start, checksum: 0 };
    this.#to = { position: start, checksum: 0 };
  }

  /**
   * Builds the table from the page containing `from` to the end of the file. Yields `from`
   * periodically.
   * @param piece read buffer.
   * @param maxEntries the interval starts at one page and doubles until the table fits this limit.
   */
  static *build(
    source: ByteSource,
    pages: PageCache,
    from: number,
    piece: Uint8Array,
    maxEntries = MAX_ENTRIES,
  ): Interruptible<PrefixChecksums> {
    const start = from - (from % PAGE_BYTES);
    let stepBytes = PAGE_BYTES;
    while ((source.size - start) / stepBytes > maxEntries) stepBytes *= 2;
    const table = new Uint32Array(Math.ceil((source.size - start) / stepBytes) + 1);
    let checksum = 0;
    let entry = 1;
    for (let at = start; at < source.size; at += piece.length) {
      const part = piece.subarray(0, Math.min(piece.length, source.size - at));
      source.readInto(part, at);
      for (let doneBytes = 0; doneBytes < part.length;) {
        const next = start + entry * stepBytes - at;
        checksum = crc32(part.subarray(doneBytes, Math.min(next, part.length)), checksum);
        if (next <= part.length) table[entry++] = checksum;
        doneBytes = Math.min(next, part.length);
      }
      yield from;
    }
    return new PrefixChecksums(pages, start, stepBytes, table);
  }

  /** Checksum of `length` bytes at `position`. The table must cover the range. */
  checksum(position: number, length: number): number {
    this.#moveTo(this.#from, position);
    this.#moveTo(this.#to, position + length);
    return crc32OfSuffix(this.#to.checksum, this.#from.checksum, length);
  }

  #moveTo(cursor: Cursor, position: number): void {
    const entry = Math.floor((position - this.#start) / this.#stepBytes);
    const step = this.#start + entry * this.#stepBytes;
    if (cursor.position < step || cursor.position > position) {
      cursor.position = step;
      cursor.checksum = itemAt(this.#table, entry);
    }
    while (cursor.position < position) {
      const at = cursor.position % PAGE_BYTES;
      const bytes = Math.min(PAGE_BYTES - at, position - cursor.position);
      const part = this.#pages.page(cursor.position).subarray(at, at + bytes);
      cursor.checksum = crc32(part, cursor.checksum);
      cursor.position += bytes;
    }
  }
}
