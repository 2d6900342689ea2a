import { compareBigints } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import { partitionPoint } from '../../basics/search.js';
import { readBytes } from '../../format/scan/byte-source.js';
import { endOf } from '../judge/outline.js';
import type { Catalogue, Run } from './catalogue.js';
import type { FileBytes } from './run-cursor.js';
import { RunCursor } from './run-cursor.js';

/**
 * Leaves out what was found inside a record's value: where a record is damaged in one file and whole in
 * another, what was found behind the damage and is part of the whole one's bytes is no record of the log.
 */
export function withoutLures(
  { files, runs }: Pick<Catalogue, 'files' | 'runs'>,
  bytesOf: FileBytes,
): Run[] {
  const holders = new KnownRuns(runs, files.length, bytesOf);
  const ownRuns: Run[] = [];
  let anchor: Anchor | null = null;
  let anchoredFile = -1;
  for (const run of runs) {
    if (run.file !== anchoredFile) {
      anchoredFile = run.file;
      const baseOffset = files[run.file]?.baseOffset ?? null;
      anchor = baseOffset === null ? null : { position: 0, offset: baseOffset };
    }
    const inside: number = run.chain || !anchor ? 0 : recordsInside(run, anchor, holders, bytesOf);
    if (inside === run.records) continue;
    const rest = inside === 0 ? run : behind(run, inside, bytesOf);
    ownRuns.push(rest);
    anchor = { position: rest.position + rest.bytes, offset: endOf(rest) };
  }
  return ownRuns;
}

/** Where the last good frame of a file ended, and the offset of the record that follows. */
interface Anchor {
  readonly position: number;
  readonly offset: bigint;
}

/** How many of a found run's first records stand in the records of the damage before it, as part of their values. */
function recordsInside(run: Run, anchor: Anchor, holders: KnownRuns, bytesOf: FileBytes): number {
  const records = damagedRecords(run, anchor, holders);
  if (records.length === 0) return 0;
  const cursor = new RunCursor(run, bytesOf);
  while (cursor.record < run.records) {
    const bytes = cursor.frameBytes();
    if (bytes > COMPARED_BYTES) break;
    const frame = readBytes(cursor.source, cursor.position, bytes);
    if (!records.some((record) => record.includes(Buffer.from(frame.buffer), 1))) break;
    cursor.seek(cursor.record + 1);
  }
  return cursor.record;
}

/** Larger records are not searched. */
const COMPARED_BYTES = 1024 * 1024;
/** Of one damage so many records are looked at, for each of the runs found behind it. */
const COMPARED_RECORDS = 16;

/**
 * The bytes, as they stand elsewhere, of the records that a damage took. None if what was found stands where they
 * say that it has to.
 */
function damagedRecords(run: Run, { position, offset }: Anchor, holders: KnownRuns): Buffer[] {
  const records: Buffer[] = [];
  const cursors = new Map<Run, RunCursor>();
  let end = position;
  for (let next = offset; next < offset + BigInt(COMPARED_RECORDS); next++) {
    if (end === run.position && next === run.firstOffset) return [];
    if (end >= run.position + run.bytes + COMPARED_BYTES) break;
    const holder = holders.covering(next, run.file);
    if (!holder) continue;
    const cursor = cursors.get(holder) ?? holders.cursorAt(holder, next);
    cursors.set(holder, cursor);
    cursor.seekOffset(next);
    const bytes = cursor.frameBytes();
    end += bytes;
    if (bytes > COMPARED_BYTES) continue;
    records.push(Buffer.from(readBytes(cursor.source, cursor.position, bytes)));
  }
  return records;
}

/** The run without its first records. */
function behind(run: Run, records: number, bytesOf: FileBytes): Run {
  const cursor = new RunCursor(run, bytesOf);
  cursor.seek(records);
  return {
    ...run,
    firstOffset: run.firstOffset + BigInt(records),
    records: run.records - records,
    position: cursor.position,
    bytes: cursor.bytesLeft,
    marks: run.marks
      .filter((mark) => mark.record > records)
      .map(({ record, position }) => ({ record: record - records, position })),
  };
}

/** Finds who holds an offset. */
class KnownRuns {
  readonly #byFile: Run[][];
  readonly #bytesOf: FileBytes;
  readonly #bookmarks = new Map<Run, RunCursor>();

  constructor(runs: readonly Run[], files: number, bytesOf: FileBytes) {
    this.#bytesOf = bytesOf;
    this.#byFile = Array.from({ length: files }, () => []);
    for (const run of runs) this.#byFile[run.file]?.push(run);
    for (const list of this.#byFile) {
      list.sort((a, b) => compareBigints(a.firstOffset, b.firstOffset));
    }
  }

  /** Damages come in the order of their offsets: the way to each goes on from the one before. */
  cursorAt(run: Run, offset: bigint): RunCursor {
    const bookmark = this.#bookmarks.get(run) ?? new RunCursor(run, this.#bytesOf);
    this.#bookmarks.set(run, bookmark);
    bookmark.seekOffset(offset);
    const cursor = new RunCursor(run, this.#bytesOf);
    cursor.jump(bookmark.record, bookmark.position);
    return cursor;
  }

  /** A run of another file that holds the record; one of a chain if there is one. */
  covering(offset: bigint, otherThan: number): Run | null {
    let holder: Run | null = null;
    for (const [file, list] of this.#byFile.entries()) {
      const run = file === otherThan ? undefined : lastUpTo(list, offset);
      if (!run || endOf(run) <= offset) continue;
      if (run.chain) return run;
      holder ??= run;
    }
    return holder;
  }
}

function lastUpTo(runs: readonly Run[], offset: bigint): Run | undefined {
  return runs[partitionPoint(runs.length, (at) => itemAt(runs, at).firstOffset <= offset) - 1];
}
