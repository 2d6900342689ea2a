import { itemAt } from '../../basics/lists.js';

/**
 * - `chain`: a walk from the file's start reads it, and it carries the offset that its place gives it
 * - `found`: it is whole, but read behind damage or under another offset than its place's
 * - `inside`: it lies in the bytes of a damaged record, as a part of its value
 */
export type FrameKind = 'chain' | 'found' | 'inside';

const KINDS: readonly FrameKind[] = ['chain', 'found', 'inside'];

/** Frames one right behind the other, of one kind, whose offsets follow each other. */
export interface FrameRun {
  /** Number of the file that they lie in. */
  readonly file: number;
  readonly kind: FrameKind;
  readonly position: number;
  /** Where the last one ends. */
  readonly end: number;
  readonly first: bigint;
  readonly last: bigint;
}

/** Runs in the order of the files and their bytes, in columns: in hostile bytes every frame is a run. */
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
   * Adds a frame that stands behind all others, or some that follow each other up to the offset `last`: to the
   * last run, if it goes on there.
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
    const goesOn =
      at >= 0 &&
      this.#ends[at] === position &&
      this.#files[at] === file &&
      this.kindAt(at) === kind &&
      itemAt(this.#lasts, at) + 1n === offset;
    if (goesOn) {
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

  /** Bytes of all the frames. */
  bytes(): number {
    let sum = 0;
    for (let at = 0; at < this.#length; at++) {
      sum += itemAt(this.#ends, at) - itemAt(this.#positions, at);
    }
    return sum;
  }

  /** Forgets all but the first so many, as where the rest of a file cannot be read. */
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
