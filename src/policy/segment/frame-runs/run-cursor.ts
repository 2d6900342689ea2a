import { itemAt } from '../../../basics/lists.js';
import { partitionPoint } from '../../../basics/search.js';
import type { RecordView } from '../../../format/batch/record-view.js';
import { readBytes, type ByteSource } from '../../../format/scan/byte-source.js';
import { FRAME_HEADER_BYTES } from '../../../format/frame/frame.js';
import { readU32 } from '../../../format/frame/frame-header.js';
import type { Catalogue, Run } from './catalogue.js';
import { areKnownEqual, type FileDiff } from './file-diff.js';

/** Returns the contents of a catalogue file by index. Small sequential reads are cheap. */
export type FileBytes = (file: number) => KnownSource;

export interface KnownSource extends ByteSource {
  readonly diff?: FileDiff | null;
  /** Set for a batch file. The view is valid until another file is read. */
  readonly batches?: () => RecordView | null;
}

/** Iterates over a run by following frame headers. The frames are already verified. */
export class RunCursor {
  readonly run: Run;
  readonly #bytesOf: FileBytes;
  #record = 0;
  #position: number;

  constructor(run: Run, bytesOf: FileBytes) {
    this.run = run;
    this.#bytesOf = bytesOf;
    this.#position = run.position;
  }

  get source(): KnownSource {
    return this.#bytesOf(this.run.file);
  }

  /** Index of the current record; `run.records` at the end. */
  get record(): number {
    return this.#record;
  }

  /** File position of the current record, or of the end of the run. */
  get position(): number {
    return this.#position;
  }

  get bytesLeft(): number {
    return this.run.position + this.run.bytes - this.#position;
  }

  /** Moves to a record index. `run.records` moves to the end. */
  seek(record: number): void {
    const { run } = this;
    if (record === run.records) {
      this.jump(record, run.position + run.bytes);
      return;
    }
    const mark = lastMark(run, record);
    if (record < this.#record || mark.record > this.#record) this.jump(mark.record, mark.position);
    while (this.#record < record) this.jump(this.#record + 1, this.#position + this.frameBytes());
  }

  seekOffset(offset: bigint): void {
    this.seek(Number(offset - this.run.firstOffset));
  }

  /** Moves to a record whose position the caller already knows. */
  jump(record: number, position: number): void {
    this.#record = record;
    this.#position = position;
  }

  /** Size of the current frame. */
  frameBytes(): number {
    return FRAME_HEADER_BYTES + readU32(readBytes(this.source, this.#position + 2, 4), 0);
  }

  /** The current record's timestamp, in epoch milliseconds. */
  timestamp(): bigint {
    const bytes = readBytes(this.source, this.#position + FRAME_HEADER_BYTES + 8, 8);
    return Buffer.from(bytes).readBigUInt64BE();
  }

  /** The record index of the next mark, or of the end of the run. */
  nextMark(): number {
    const { marks, records } = this.run;
    return marks[firstPast(marks, this.#record)]?.record ?? records;
  }
}

function lastMark(run: Run, record: number): { record: number; position: number } {
  return run.marks[firstPast(run.marks, record) - 1] ?? { record: 0, position: run.position };
}

/** Index of the first mark after a record. */
function firstPast(marks: Run['marks'], record: number): number {
  return partitionPoint(marks.length, (at) => itemAt(marks, at).record <= record);
}

const CHUNK_BYTES = 256 * 1024;
const mine = Buffer.allocUnsafe(CHUNK_BYTES);
const theirs = Buffer.allocUnsafe(CHUNK_BYTES);

/** Compares two byte ranges, skipping chunks that a lockstep read already showed to be equal. */
export function rangesEqual(
  a: KnownSource,
  aPosition: number,
  b: KnownSource,
  bPosition: number,
  bytes: number,
): boolean {
  for (let at = 0; at < bytes; at += CHUNK_BYTES) {
    const length = Math.min(CHUNK_BYTES, bytes - at);
    if (
      aPosition === bPosition &&
      areKnownEqual(a.diff ?? null, b.diff ?? null, aPosition + at, length)
    )
      continue;
    a.readInto(mine.subarray(0, length), aPosition + at);
    b.readInto(theirs.subarray(0, length), bPosition + at);
    if (mine.compare(theirs, 0, length, 0, length) !== 0) return false;
  }
  return true;
}

/** The timestamp of a run's first record. The scan has already read it if the run starts its file. */
export function firstTimestampOf(
  run: Run | undefined,
  files: Catalogue['files'],
  bytesOf: FileBytes,
): bigint | null {
  if (!run) return null;
  return run.position === 0
    ? itemAt(files, run.file).firstTimestamp
    : new RunCursor(run, bytesOf).timestamp();
}
