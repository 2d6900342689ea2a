import { compareBigints, larger, smaller } from '../../basics/bigints.js';
import { groupBy, itemAt } from '../../basics/lists.js';
import { partitionPoint } from '../../basics/search.js';
import { PLACEHOLDER_PREFIX_BYTES, isPlaceholderFrame } from '../../format/healing/placeholder.js';
import { readBytes } from '../../format/scan/byte-source.js';
import { endOf } from '../model/outline.js';
import type { Catalogue, Run } from '../runs/catalogue.js';
import { RunCursor, rangesEqual, type FileBytes } from '../runs/run-cursor.js';

/** `unknown`: no witness has a record at any offset of the run. */
export type Comparison = 'same' | 'different' | 'unknown';

/** Larger records are not searched for embedded frames. */
export const MAX_VALUE_BYTES = 1024 * 1024;
/** The number of records searched for each run that follows corruption. */
const SEARCHED_RECORDS = 16n;

/** A set of runs, indexed by offset, that other runs are checked against. */
export class Witnesses {
  readonly #byFile: Run[][];
  readonly #bytesOf: FileBytes;
  readonly #bookmarks = new Map<Run, RunCursor>();

  constructor(runs: readonly Run[], bytesOf: FileBytes) {
    this.#bytesOf = bytesOf;
    const sorted = runs.toSorted((a, b) => compareBigints(a.firstOffset, b.firstOffset));
    this.#byFile = [...groupBy(sorted, ({ file }) => file).values()];
  }

  /** Compares the first record that the run shares with each file. Placeholders prove nothing. */
  compare(run: Run): Comparison {
    let result: Comparison = 'unknown';
    for (const witness of this.#overlapping(run.firstOffset, endOf(run))) {
      if (witness === run) continue;
      const offset = larger(run.firstOffset, witness.firstOffset);
      const [own, other] = [this.#cursorAt(run, offset), this.#cursorAt(witness, offset)];
      const bytes = other.frameBytes();
      if (
        own.frameBytes() === bytes &&
        rangesEqual(own.source, own.position, other.source, other.position, bytes)
      )
        return 'same';
      const front = readBytes(
        other.source,
        other.position,
        Math.min(bytes, PLACEHOLDER_PREFIX_BYTES),
      );
      if (!isPlaceholderFrame(front)) result = 'different';
    }
    return result;
  }

  /** The bytes that a run's records take from `first` up to `end`. */
  sizeOf(run: Run, first: bigint, end: bigint): number {
    const { position } = this.#cursorAt(run, first);
    return this.#cursorAt(run, end).position - position;
  }

  /** The bytes of the records from `first` up to `end`; `null` if any of them is unknown. */
  sizeBetween(first: bigint, end: bigint): number | null {
    let bytes = 0;
    for (let offset = first; offset < end;) {
      const [run] = this.#overlapping(offset, offset + 1n);
      if (!run) return null;
      const next = smaller(end, endOf(run));
      bytes += this.sizeOf(run, offset, next);
      offset = next;
    }
    return bytes;
  }

  /** Whether another file ends just before an offset, and no file has that offset. */
  othersEndAt(offset: bigint, ownFile: number): boolean {
    return (
      this.#overlapping(offset, offset + 1n).length === 0 &&
      this.#overlapping(offset - 1n, offset).some(({ file }) => file !== ownFile)
    );
  }

  /** Removes runs that another file shows to be part of the value of a record that is corrupt here. */
  dropEmbedded(runs: readonly Run[], files: Catalogue['files']): Run[] {
    const remaining: Run[] = [];
    for (const run of runs) {
      const previous = remaining.at(-1);
      const [position, offset] =
        previous?.file === run.file
          ? [previous.position + previous.bytes, endOf(previous)]
          : [0, itemAt(files, run.file).baseOffset];
      if (run.chain || offset === null || !this.#isEmbedded(run, position, offset))
        remaining.push(run);
    }
    return remaining;
  }

  /** `position` is where the corruption before the run starts, and `first` the offset due there. */
  #isEmbedded(run: Run, position: number, first: bigint): boolean {
    if (run.bytes > MAX_VALUE_BYTES) return false;
    const containers: [cursor: RunCursor, position: number, bytes: number][] = [];
    const cursors = new Map<Run, RunCursor>();
    for (let offset = first; offset < first + SEARCHED_RECORDS; offset++) {
      if (position === run.position && offset === run.firstOffset) return false;
      const holders = this.#overlapping(offset, offset + 1n).filter(
        ({ file }) => file !== run.file,
      );
      const holder = holders.find(({ chain }) => chain) ?? holders[0];
      if (!holder) continue;
      const cursor = cursors.get(holder) ?? this.#cursorAt(holder, offset);
      cursors.set(holder, cursor);
      cursor.seekOffset(offset);
      const bytes = cursor.frameBytes();
      position += bytes;
      if (bytes > run.bytes && bytes <= MAX_VALUE_BYTES)
        containers.push([cursor, cursor.position, bytes]);
    }
    if (containers.length === 0) return false;
    const frames = Buffer.from(readBytes(this.#bytesOf(run.file), run.position, run.bytes));
    return containers.some(([{ source }, start, bytes]) =>
      Buffer.from(readBytes(source, start, bytes)).includes(frames),
    );
  }

  /** The first run of each file that has an offset from `first` up to `end`. */
  #overlapping(first: bigint, end: bigint): Run[] {
    return this.#byFile.flatMap((runs) => {
      const next = partitionPoint(runs.length, (at) => itemAt(runs, at).firstOffset <= first);
      return runs
        .slice(Math.max(0, next - 1), next + 1)
        .filter((run) => run.firstOffset < end && endOf(run) > first)
        .slice(0, 1);
    });
  }

  /** Lookups mostly ascend, so each one resumes from the last lookup in the same run. */
  #cursorAt(run: Run, offset: bigint): RunCursor {
    const bookmark = this.#bookmarks.get(run) ?? new RunCursor(run, this.#bytesOf);
    this.#bookmarks.set(run, bookmark);
    bookmark.seekOffset(offset);
    const cursor = new RunCursor(run, this.#bytesOf);
    cursor.jump(bookmark.record, bookmark.position);
    return cursor;
  }
}
