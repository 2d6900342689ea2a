import type { ByteSource } from './byte-source.js';

export const PAGE_BYTES = 4096;
const PAGES_LOG2 = 6;
const PAGES = 2 ** PAGES_LOG2;

/**
 * A small direct-mapped page cache that avoids a system call for each field read at a random
 * position. Each slot is allocated on first use, because the search of a small file needs only one.
 */
export class PageCache {
  readonly #source: ByteSource;
  readonly #slots = new Array<Buffer | undefined>(PAGES);
  readonly #numbers = new Float64Array(PAGES).fill(-1);

  constructor(source: ByteSource) {
    this.#source = source;
  }

  /** Returns the page containing `position`. Bytes past the end of the file are undefined. */
  page(position: number): Buffer {
    const number = Math.floor(position / PAGE_BYTES);
    // Related fields are often a power of two apart, so hash the page number to avoid collisions.
    const index = Math.imul(number, 0x9e3779b1) >>> (32 - PAGES_LOG2);
    const slot = (this.#slots[index] ??= Buffer.allocUnsafe(PAGE_BYTES));
    if (this.#numbers[index] !== number) {
      const start = number * PAGE_BYTES;
      const leftBytes = this.#source.size - start;
      // Invalidate the slot first, so that a failed read cannot leave a partial page cached.
      this.#numbers[index] = -1;
      this.#source.readInto(leftBytes < PAGE_BYTES ? slot.subarray(0, leftBytes) : slot, start);
      this.#numbers[index] = number;
    }
    return slot;
  }

  /** Reads a big-endian u32 whose four bytes lie inside the file. */
  u32(position: number): number {
    const at = position % PAGE_BYTES;
    if (at <= PAGE_BYTES - 4) return this.page(position).readUInt32BE(at);
    let value = 0;
    for (let next = position; next < position + 4; next++) {
      value = value * 256 + this.page(next).readUInt8(next % PAGE_BYTES);
    }
    return value;
  }
}
