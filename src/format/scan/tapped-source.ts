import type { Interruptible } from '../../basics/interruptible.js';
import { readBytes, readInChunks, type ByteSource } from './byte-source.js';

/** A read that skips at most this many bytes still counts as sequential. */
const NEAR_BYTES = 4096;

/** Passes each byte of a file to a callback once and in order, reusing the caller's reads. */
export class TappedSource implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  readonly #onBytes: (bytes: Uint8Array, position: number) => void;
  /** Bytes before this position have been passed to the callback or deliberately skipped. */
  reached: number;

  constructor(
    source: ByteSource,
    from: number,
    onBytes: (bytes: Uint8Array, position: number) => void,
  ) {
    this.size = source.size;
    this.#source = source;
    this.reached = from;
    this.#onBytes = onBytes;
  }

  readInto(target: Uint8Array, position: number): void {
    if (position > this.reached && position <= this.reached + NEAR_BYTES)
      readBytes(this, this.reached, position - this.reached);
    this.#source.readInto(target, position);
    const end = position + target.length;
    if (position > this.reached || end <= this.reached) return;
    this.#onBytes(target.subarray(this.reached - position), this.reached);
    this.reached = end;
  }

  /** Reads the bytes that the callback has not seen yet. Yields the current position. */
  *finish(): Interruptible<void> {
    const pieces = readInChunks(this, this.reached, this.size);
    while (pieces.next().done !== true) yield this.reached;
  }
}
