import type { FormatName } from '../../format/frame-format.js';
import type { TailClass } from '../../format/scan/tail.js';
import type { FoundFrame } from '../../format/scan/resync.js';
import type { Stretch } from '../holdings/stretches.js';
import type { Likeness } from './likeness.js';
import type { SeenFile } from './mend-plan.js';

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
export interface Run {
  /** Number of its file in the catalogue. */
  readonly file: number;
  /** A walk from the file's start reads them; else they were only found behind damage. */
  readonly chain: boolean;
  readonly firstOffset: bigint;
  readonly records: number;
  readonly position: number;
  readonly bytes: number;
  /** Ascending, about every MiB, so that a record in the middle is found without reading all before it. */
  readonly marks: readonly Mark[];
}

/** Someone whose files were read: a node's copy, or a donor. */
export interface Source {
  /** The node, or the donor as it was given. */
  readonly name: string;
  readonly node: string | null;
}

/** A log file as it was read. Sizes and positions are those of its records as record frames, in bytes. */
export interface CatalogueFile extends SeenFile {
  /** Number of its source. */
  readonly source: number;
  /** `null` where nothing in it tells. */
  readonly format: FormatName | null;
  readonly sizeBytes: number;
  readonly likeness?: Likeness | null;
  /** Empty records in the places of lost ones. */
  readonly filled: readonly Stretch[];
  /** Of a sealed file whose index tells of records that it does not have: the offset behind the last of them. */
  readonly namedEnd: bigint | null;
  /** By its name; `null` where that tells none. */
  readonly baseOffset: bigint | null;
  /** Where the chain of good frames ended, and how many they are. */
  readonly validBytes: number;
  readonly records: number;
  readonly verdict: TailClass;
  readonly sealed: boolean;
  readonly badIndex: boolean;
  /** The bytes behind its good frames are a write that did not finish, and no record; `null` if they are not. */
  readonly unfinished: UnfinishedWrite | null;
}

/**
 * What becomes of a write that did not finish when a node opens the file:
 *
 * - `dropped`: it goes, and the node writes on
 * - `left`: a part of it may stay, and bar the way for what is written later
 */
export type UnfinishedWrite = 'dropped' | 'left';

/** All that is whole in the copies and donors of one segment. */
export interface Catalogue {
  readonly sources: readonly Source[];
  readonly files: readonly CatalogueFile[];
  readonly runs: readonly Run[];
}

/** The one format of a segment: what the copy's own files tell, else those of other nodes, which come before donors. */
export function segmentFormat({ files }: Catalogue, source: number | null): FormatName {
  const telling = files.filter(({ records }) => records > 0);
  const file =
    telling.find((one) => one.source === source) ??
    telling[0] ??
    files.find(({ format }) => format !== null);
  return file?.format ?? 'record';
}

/** A file by its number, as runs have it. */
export function fileAt(files: Catalogue['files'], number: number): CatalogueFile {
  const file = files[number];
  if (!file) throw new RangeError(`the catalogue has no file ${number}`);
  return file;
}

/** Whose a run is. */
export function ownerOf(
  { files, sources }: Pick<Catalogue, 'files' | 'sources'>,
  run: Run,
): Source {
  const source = sources[fileAt(files, run.file).source];
  if (!source) throw new RangeError(`file ${run.file} of the catalogue is nobody's`);
  return source;
}

export function endOf(run: Pick<Run, 'firstOffset' | 'records'>): bigint {
  return run.firstOffset + BigInt(run.records);
}

export function holds(run: Pick<Run, 'firstOffset' | 'records'>, offset: bigint): boolean {
  return run.firstOffset <= offset && offset < endOf(run);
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
    const open = this.#open;
    const goesOn =
      open?.chain === chain && position === open.position + open.bytes && offset === endOf(open);
    if (!goesOn) {
      this.#marks = [];
      const first = { firstOffset: offset, records: 1, position, bytes, marks: this.#marks };
      this.#open = { file: this.#file, chain, ...first };
      this.runs.push(this.#open);
      return;
    }
    if (position - (this.#marks.at(-1)?.position ?? open.position) >= MARK_EVERY_BYTES) {
      this.#marks.push({ record: open.records, position });
    }
    open.records++;
    open.bytes += bytes;
  }
}
