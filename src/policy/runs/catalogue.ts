import type { ByteSource } from '../../format/scan/byte-source.js';
import type { FoundFrame } from '../../format/scan/resync.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { Stretch } from '../common/offset-ranges.js';
import { endOf, type FileOutline, type Outline, type RunOutline } from '../model/outline.js';
import type { GapEvidence } from './gap-evidence.js';
import type { Likeness } from './likeness.js';
import type { SeenFile } from '../model/repair-plan.js';

/** Where in a run a record starts. */
export interface Mark {
  /** Number of the record in its run, from 0. */
  readonly record: number;
  readonly position: number;
}

/**
 * Whole frames that follow each other in a file without a byte between them, with offsets that follow each
 * other too. However many records there are, a run is one thing to hold in memory.
 */
export interface Run extends RunOutline {
  readonly position: number;
  readonly bytes: number;
  /** Ascending, about every MiB, so that a record in the middle is found without reading all before it. */
  readonly marks: readonly Mark[];
  /** In a batch file, whose record view hides corrupt bytes: what lies between the previous run and this one. */
  readonly storedGap?: GapEvidence;
}

/** A log file as it was read. */
export interface CatalogueFile extends FileOutline, SeenFile {
  readonly likeness?: Likeness | null;
  /** Empty records in the places of lost ones. */
  readonly filled: readonly Stretch[];
  /** The timestamp of its first intact frame, in epoch milliseconds. */
  readonly firstTimestamp: bigint | null;
}

export function firstTimestampOf(
  files: readonly Pick<CatalogueFile, 'firstTimestamp'>[],
): bigint | null {
  return files.find(({ firstTimestamp }) => firstTimestamp !== null)?.firstTimestamp ?? null;
}

/** The outline of copies that were read here, with where each record stands. */
export interface Catalogue extends Outline {
  readonly files: readonly CatalogueFile[];
  readonly runs: readonly Run[];
}

/** Bytes that were written behind the last run of a file; what is preallocated there does not count. */
export function writtenBehind(runs: readonly Run[], file: ByteSource): number {
  const end = runs.reduce((most, { position, bytes }) => Math.max(most, position + bytes), 0);
  return writtenEnd(file, end) - end;
}

const MARK_EVERY_BYTES = 1024 * 1024;

/** Collapses frames to runs as they come. */
export class RunCollector {
  readonly runs: Run[] = [];
  readonly #file: number;
  #open: { -readonly [K in keyof Run]: Run[K] } | null = null;
  #marks: Mark[] = [];

  constructor(file: number) {
    this.#file = file;
  }

  add({ position, bytes, offset }: FoundFrame, chain: boolean): void {
    const run = this.#open;
    const goesOn =
      run?.chain === chain && position === run.position + run.bytes && offset === endOf(run);
    if (!goesOn) {
      this.#marks = [];
      const first = { firstOffset: offset, records: 1, position, bytes, marks: this.#marks };
      this.#open = { file: this.#file, chain, ...first };
      this.runs.push(this.#open);
      return;
    }
    if (position - (this.#marks.at(-1)?.position ?? run.position) >= MARK_EVERY_BYTES) {
      this.#marks.push({ record: run.records, position });
    }
    run.records++;
    run.bytes += bytes;
  }
}
