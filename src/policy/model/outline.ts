import { compareBigints } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import type { FormatName } from '../../format/frame-format.js';
import { TAIL_WINDOW_BYTES, type TailClass } from '../../format/scan/tail.js';
import { allWithout, joined, type Stretch } from '../common/offset-ranges.js';

/** Who holds which offsets of a segment, and in which files: what a reading and an inventory both tell. */
export interface Outline {
  readonly sources: readonly Source[];
  readonly files: readonly FileOutline[];
  readonly runs: readonly RunOutline[];
  /** Intact frames without evidence that they belong to the segment. They are not in `runs`. */
  readonly unverified?: readonly RunOutline[];
  /** The format to use if no file has one. */
  readonly defaultFormat?: FormatName | undefined;
}

/** A node's copy, or a donor. */
export interface Source {
  /** The node, or the donor as it was given. */
  readonly name: string;
  /** `stray`: the metadata does not list it for its node. Others may take records from it, and it is owed none. */
  readonly role: 'replica' | 'stray' | 'donor';
  /** Set if the operator chose another history: the first offset that this source may not supply. */
  readonly rejectedFrom?: bigint;
}

/** Sizes are those of its records as record frames, in bytes. */
export interface FileOutline {
  /** Number of its source. */
  readonly source: number;
  /** `null` where nothing in it tells. */
  readonly format: FormatName | null;
  /** By its name; `null` where that tells none. */
  readonly baseOffset: bigint | null;
  readonly sizeBytes: number;
  /** Where the chain of good frames ended, and how many they are. */
  readonly validBytes: number;
  readonly records: number;
  readonly verdict: TailClass;
  readonly sealed: boolean;
  readonly badIndex: boolean;
  /** Of a sealed file whose index tells of records that it does not have: the offset behind the last of them. */
  readonly namedEnd: bigint | null;
  /** The bytes behind its good frames look like a write that did not finish; `null` if they do not. */
  readonly unfinished: UnfinishedWrite | null;
}

/**
 * What becomes of a write that did not finish when a node opens the file:
 *
 * - `dropped`: it goes, and the node writes on
 * - `left`: a part of it may stay, and bar the way for what is written later
 */
export type UnfinishedWrite = 'dropped' | 'left';

export function unfinishedWrite(verdict: TailClass, writtenBytes: number): UnfinishedWrite {
  // A node that preallocates looks no further.
  return verdict === 'torn' && writtenBytes <= TAIL_WINDOW_BYTES ? 'dropped' : 'left';
}

/** A file is sealed behind its last write: where that is cut short there, a record was. */
export function unfinishedWriteIn({ sealed, unfinished }: FileOutline): UnfinishedWrite | null {
  return sealed ? null : unfinished;
}

/** Whole records of one file whose offsets follow each other. */
export interface RunOutline {
  /** Number of its file. */
  readonly file: number;
  /** A walk from the file's start reads them; else they were only found behind damage, or out of their places. */
  readonly chain: boolean;
  readonly firstOffset: bigint;
  readonly records: number;
}

export function endOf(run: RunOutline): bigint {
  return run.firstOffset + BigInt(run.records);
}

export function holds(run: RunOutline, offset: bigint): boolean {
  return run.firstOffset <= offset && offset < endOf(run);
}

export function stretchOf(run: RunOutline): Stretch {
  return { first: run.firstOffset, last: endOf(run) - 1n };
}

/** The number of the source that has a run. */
export function sourceOf({ files }: Outline, run: RunOutline): number {
  return itemAt(files, run.file).source;
}

export function ownerOf(outline: Outline, run: RunOutline): Source {
  return itemAt(outline.sources, sourceOf(outline, run));
}

export function isRejectedAt(outline: Outline, run: RunOutline, offset: bigint): boolean {
  const { rejectedFrom } = ownerOf(outline, run);
  return rejectedFrom !== undefined && offset >= rejectedFrom;
}

/** The offsets of unverified runs that no source has a verified record for. */
export function unverifiedOnly({ runs }: Outline, unverified: readonly RunOutline[]): Stretch[] {
  return allWithout(joined(unverified.map(stretchOf)), joined(runs.map(stretchOf)));
}

export type NamedFile<File = FileOutline> = File & { readonly baseOffset: bigint };

/** The log files of a copy, in the order of their offsets. */
export function filesOf<File extends FileOutline>(
  files: readonly File[],
  source: number | null,
): NamedFile<File>[] {
  return files
    .filter((file): file is NamedFile<File> => file.source === source && file.baseOffset !== null)
    .sort((a, b) => compareBigints(a.baseOffset, b.baseOffset));
}

/** The one format of a segment: what the copy's own files tell, else those of other nodes, which come before donors. */
export function segmentFormat(
  { files, defaultFormat }: Outline,
  source: number | null,
): FormatName {
  const witnesses = files.filter(({ records }) => records > 0);
  const file =
    witnesses.find((one) => one.source === source) ??
    witnesses[0] ??
    files.find(({ format }) => format !== null);
  return file?.format ?? defaultFormat ?? 'record';
}
