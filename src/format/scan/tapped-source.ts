import type { Steps } from '../../basics/steps.js';
import { readBytes, readPieces, type ByteSource } from './byte-source.js';

/** A read that begins no further ahead than this is a part of the same pass. */
const NEAR_BYTES = 4096;

/** Shows each byte of a file once and in order, out of the reads that others make anyway. */
export class TappedSource implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  readonly #show: (bytes: Uint8Array, position: number) => void;
  /** Up to where bytes were shown, or are not to be. */
  reached: number;

  constructor(
    source: ByteSource,
    from: number,
    show: (bytes: Uint8Array, position: number) => void,
  ) {
    this.size = source.size;
    this.#source = source;
    this.reached = from;
    this.#show = show;
  }

  readInto(target: Uint8Array, position: number): void {
    if (position > this.reached && position <= this.reached + NEAR_BYTES)
      readBytes(this, this.reached, position - this.reached);
    this.#source.readInto(target, position);
    const end = position + target.length;
    if (position > this.reached || end <= this.reached) return;
    this.#show(target.subarray(this.reached - position), this.reached);
    this.reached = end;
  }

  /** Reads what nobody has. Yields the position reached. */
  *finish(): Steps<void> {
    const pieces = readPieces(this, this.reached, this.size);
    while (pieces.next().done !== true) yield this.reached;
  }
}
