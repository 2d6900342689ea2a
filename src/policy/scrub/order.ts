/** A file queued for a check. */
export interface QueuedFile {
  /** The file has an open finding. */
  readonly suspect: boolean;
  /** The sequence number of the last check; 0 if never checked. */
  readonly turn: number;
  /** A tie-breaker that varies by node, to stagger the checks of a segment's replicas. */
  readonly tie: number;
  /** Identifies the copy that the file belongs to. */
  readonly copy: number;
  readonly baseOffset: bigint;
}

/*
 * Each queued file is a row of non-negative big-endian fields, so rows sort bytewise:
 *
 * rank f64 | tie u32 | copy u32 | base offset u64
 *
 * The rank is 0 for a suspect file, and `turn + 1` otherwise.
 */
const TIE_AT = 8;
const COPY_AT = 12;
const OFFSET_AT = 16;
const ROW_BYTES = 24;
const INITIAL_ROWS = 1024;

/**
 * A priority queue: suspect files first, then unchecked files, then the least recently checked.
 * Implemented as a binary heap that takes 24 MB per million files.
 */
export class FileQueue {
  #count = 0;
  #rows = new DataView(new ArrayBuffer(INITIAL_ROWS * ROW_BYTES));

  add({ suspect, turn, tie, copy, baseOffset }: QueuedFile): void {
    let at = this.#count++;
    const start = at * ROW_BYTES;
    if (start === this.#rows.byteLength) this.#grow();
    this.#rows.setFloat64(start, suspect ? 0 : turn + 1);
    this.#rows.setUint32(start + TIE_AT, tie);
    this.#rows.setUint32(start + COPY_AT, copy);
    this.#rows.setBigUint64(start + OFFSET_AT, baseOffset);
    for (let above = (at - 1) >> 1; at > 0 && this.#compare(at, above) < 0; above = (at - 1) >> 1) {
      this.#swap(at, above);
      at = above;
    }
  }

  /** The next file to check; `null` if the queue is empty. */
  first(): QueuedFile | null {
    if (this.#count === 0) return null;
    const rank = this.#rows.getFloat64(0);
    return {
      suspect: rank === 0,
      turn: Math.max(0, rank - 1),
      tie: this.#rows.getUint32(TIE_AT),
      copy: this.#rows.getUint32(COPY_AT),
      baseOffset: this.#rows.getBigUint64(OFFSET_AT),
    };
  }

  removeFirst(): void {
    this.#swap(0, --this.#count);
    for (let at = 0; ;) {
      let least = at;
      for (const below of [2 * at + 1, 2 * at + 2]) {
        if (below < this.#count && this.#compare(below, least) < 0) least = below;
      }
      if (least === at) return;
      this.#swap(at, least);
      at = least;
    }
  }

  #compare(a: number, b: number): number {
    const rows = this.#rows;
    for (let at = 0; at < ROW_BYTES; at += 4) {
      const difference = rows.getUint32(a * ROW_BYTES + at) - rows.getUint32(b * ROW_BYTES + at);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  #swap(a: number, b: number): void {
    const rows = this.#rows;
    for (let at = 0; at < ROW_BYTES; at += 4) {
      const word = rows.getUint32(a * ROW_BYTES + at);
      rows.setUint32(a * ROW_BYTES + at, rows.getUint32(b * ROW_BYTES + at));
      rows.setUint32(b * ROW_BYTES + at, word);
    }
  }

  #grow(): void {
    const bytes = new Uint8Array(this.#rows.byteLength * 2);
    bytes.set(new Uint8Array(this.#rows.buffer));
    this.#rows = new DataView(bytes.buffer);
  }
}

/**
 * Returns a predicate for files that are due before the listing is complete: suspect files, new
 * files and the `count` least recently checked files.
 *
 * @param turns the sequence numbers of all known files. Sorted in place.
 */
export function surelyDue(turns: Float64Array, count: number): (file: QueuedFile) => boolean {
  const latest = turns.sort()[count - 1] ?? Infinity;
  return ({ suspect, turn }) => suspect || turn <= latest;
}
