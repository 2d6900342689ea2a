import type { ByteSource } from './byte-source.js';

/** Read-ahead after a seek. Small, because access may not continue sequentially. */
const JUMP_BYTES = 4096;
const GROWTH = 4;

/**
 * Buffers small sequential reads to avoid a system call per record. Read-ahead shrinks after a long
 * or backward seek.
 */
export class BufferedSource implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  readonly #block: Uint8Array;
  #start = 0;
  #filled = 0;
  #aheadBytes: number;

  /** @param blockBytes maximum read-ahead. */
  constructor(source: ByteSource, blockBytes = 64 * 1024) {
    this.size = source.size;
    this.#source = source;
    this.#block = new Uint8Array(Math.min(blockBytes, source.size));
    this.#aheadBytes = this.#block.length;
  }

  readInto(target: Uint8Array, position: number): void {
    // Large reads bypass the buffer to avoid an extra copy.
    if (target.length >= this.#block.length) {
      this.#source.readInto(target, position);
      return;
    }
    const end = position + target.length;
    if (position < this.#start || end > this.#start + this.#filled)
      this.#fill(position, target.length);
    const at = position - this.#start;
    target.set(this.#block.subarray(at, at + target.length));
  }

  #fill(position: number, minBytes: number): void {
    const isForward =
      position >= this.#start && position <= this.#start + this.#filled + this.#block.length;
    this.#aheadBytes = isForward ? this.#aheadBytes * GROWTH : JUMP_BYTES;
    this.#aheadBytes = Math.min(Math.max(this.#aheadBytes, minBytes), this.#block.length);
    const length = Math.min(this.#aheadBytes, this.size - position);
    this.#filled = 0;
    this.#source.readInto(this.#block.subarray(0, length), position);
    this.#start = position;
    this.#filled = length;
  }
}
