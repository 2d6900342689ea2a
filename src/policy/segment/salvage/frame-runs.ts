import { itemAt } from '../../../basics/lists.js';

/**
 * - `chain`: reached by a sequential read, and has the expected offset
 * - `found`: intact, but after corruption or out of sequence
 * - `inside`: embedded in the value of a corrupt record
 */
export type FrameKind = 'chain' | 'found' | 'inside';

const KINDS: readonly FrameKind[] = ['chain', 'found', 'inside'];

/** Adjacent frames of one kind with consecutive offsets. */
export interface FrameRun {
  /** Index of the containing file. */
  readonly file: number;
  readonly kind: FrameKind;
  readonly position: number;
  /** End position of the last frame. */
  readonly end: number;
  readonly first: bigint;
  readonly last: bigint;
}

/** Runs in file order. Stored as columns because malformed input can have one run per frame. */
export class FrameRuns {
  #length = 0;
  #files = new Uint32Array(64);
  #kinds = new Uint8Array(64);
  #positions = new Float64Array(64);
  #ends = new Float64Array(64);
  #firsts = new BigUint64Array(64);
  #lasts = new BigUint64Array(64);

  get length(): number {
    return this.#length;
  }

  /**
   * Appends the frames from `offset` to `last`, extending the previous run if they continue it.
   * Frames must be added in file order.
   */
  add(
    file: number,
    kind: FrameKind,
    position: number,
    bytes: number,
    offset: bigint,
    last = offset,
  ): void {
    const at = this.#length - 1;
    const extendsLastRun =
      at >= 0 &&
      this.#ends[at] === position &&
      this.#files[at] === file &&
      this.kindAt(at) === kind &&
      itemAt(this.#lasts, at) + 1n === offset;
    if (extendsLastRun) {
      this.#ends[at] = position + bytes;
      this.#lasts[at] = last;
      return;
    }
    if (this.#length === this.#files.length) this.#grow();
    const next = this.#length++;
    this.#files[next] = file;
    this.#kinds[next] = KINDS.indexOf(kind);
    this.#positions[next] = position;
    this.#ends[next] = position + bytes;
    this.#firsts[next] = offset;
    this.#lasts[next] = last;
  }

  at(run: number): FrameRun {
    return {
      file: itemAt(this.#files, run),
      kind: this.kindAt(run),
      position: itemAt(this.#positions, run),
      end: itemAt(this.#ends, run),
      first: itemAt(this.#firsts, run),
      last: itemAt(this.#lasts, run),
    };
  }

  kindAt(run: number): FrameKind {
    return itemAt(KINDS, itemAt(this.#kinds, run));
  }

  /** Total size of all frames. */
  bytes(): number {
    let sum = 0;
    for (let at = 0; at < this.#length; at++) {
      sum += itemAt(this.#ends, at) - itemAt(this.#positions, at);
    }
    return sum;
  }

  /** Keeps only the first `length` runs, for example after a read error. */
  truncate(length: number): void {
    this.#length = length;
  }

  #grow(): void {
    const size = this.#files.length * 2;
    const [files, kinds, positions] = [this.#files, this.#kinds, this.#positions];
    const [ends, firsts, lasts] = [this.#ends, this.#firsts, this.#lasts];
    (this.#files = new Uint32Array(size)).set(files);
    (this.#kinds = new Uint8Array(size)).set(kinds);
    (this.#positions = new Float64Array(size)).set(positions);
    (this.#ends = new Float64Array(size)).set(ends);
    (this.#firsts = new BigUint64Array(size)).set(firsts);
    (this.#lasts = new BigUint64Array(size)).set(lasts);
  }
}
