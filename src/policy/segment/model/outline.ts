import { compareBigints } from '../../../basics/bigints.js';
import { itemAt } from '../../../basics/lists.js';
import type { FormatName } from '../../../format/frame-format.js';
import { TAIL_WINDOW_BYTES, type TailClass } from '../../../format/scan/tail.js';
import { subtractRanges, mergeRanges, type OffsetRange } from '../../../basics/offset-ranges.js';
import type { LostStretch } from '../../../control-plane/lost-offsets.js';
import type { ServerRules } from '../../../format/server-rules.js';

/** Maps a segment's offsets to sources and files. Built from a scan or from inventories. */
export interface Outline {
  readonly sources: readonly Source[];
  readonly files: readonly FileOutline[];
  readonly runs: readonly RunOutline[];
  /** Intact frames that are rejected or discarded. They are not in `runs`. */
  readonly unverified?: readonly RunOutline[];
  /** The members of `runs` that are neither proven nor rejected. */
  readonly unproven?: ReadonlySet<RunOutline>;
  /** The format to use if no file has one. */
  readonly defaultFormat?: FormatName | undefined;
  /** The log directory of the copy that is repaired has a format that allows batches. */
  readonly supportsBatches?: boolean;
}

/** A node's copy, or a donor. */
export interface Source {
  /** The node name or the donor argument. */
  readonly name: string;
  /**
   * A `stray` is not listed for its node in the metadata. It supplies records but receives none.
   */
  readonly role: 'replica' | 'stray' | 'donor';
  /** Set if the operator chose another history: the first offset this source may not supply. */
  readonly rejectedFrom?: bigint;
  /** Set instead if the source agrees with the chosen history again: the offsets in between. */
  readonly rejectedRange?: OffsetRange;
  /** The source is left over from a deleted segment of the same name, and is rejected up to any doubtful tail. */
  readonly isLeftover?: true;
  /** A failover has sealed the segment at the end of this leftover, and the last record is known to have expired. */
  readonly endsExpiredAtSeal?: true;
  /** The records from this offset on may belong to a deleted segment of the same name. See `doubtful-tails.ts`. */
  readonly doubtfulFrom?: bigint;
  /** Set instead if the operator has discarded those records. `rejectedFrom` then covers them. */
  readonly discardedFrom?: bigint;
}

/** Sizes are in bytes, with the records encoded as record frames. */
export interface FileOutline {
  /** Index into `Outline.sources`. */
  readonly source: number;
  /** `null` if the format cannot be detected. */
  readonly format: FormatName | null;
  /** Parsed from the file name; `null` if the name contains no offset. */
  readonly baseOffset: bigint | null;
  readonly sizeBytes: number;
  /** Length of the valid prefix. `records` counts the frames in it. */
  readonly validBytes: number;
  readonly records: number;
  /** The declared holes that the scan skipped. Absent if there are none. */
  readonly holes?: readonly LostStretch[];
  readonly verdict: TailClass;
  readonly sealed: boolean;
  readonly badIndex: boolean;
  /** The exclusive end offset implied by a sealed file's index, if the file ends before it. */
  readonly namedEnd: bigint | null;
  /** Set if the bytes after the valid prefix look like an interrupted write. */
  readonly unfinished: UnfinishedWrite | null;
}

/**
 * How a node handles an interrupted write when it opens the file:
 *
 * - `dropped`: the node removes the partial write and continues
 * - `left`: some bytes may remain and block later writes
 */
export type UnfinishedWrite = 'dropped' | 'left';

export function unfinishedWrite(verdict: TailClass, writtenBytes: number): UnfinishedWrite {
  // A preallocating node only inspects the tail window.
  return verdict === 'torn' && writtenBytes <= TAIL_WINDOW_BYTES ? 'dropped' : 'left';
}

export function isEmptyAndSealed({
  sealed,
  records,
}: Pick<FileOutline, 'sealed' | 'records'>): boolean {
  return sealed && records === 0;
}

/**
 * Whether a node cannot append to a copy that ends in this file. It names each new file after the copy's end offset,
 * and an empty sealed file has that name already. Since 0.29.1, it takes over such a file if the file has 0 bytes and
 * no manifest that counts records.
 */
export function blocksAppends(file: FileOutline, rules: ServerRules): boolean {
  const isBare = file.sizeBytes === 0 && !file.badIndex && file.namedEnd === null;
  return isEmptyAndSealed(file) && !(rules.adoptsEmptyFile && isBare);
}

/** Sealing follows the last write, so a partial frame in a sealed file is a truncated record. */
export function unfinishedWriteIn({ sealed, unfinished }: FileOutline): UnfinishedWrite | null {
  return sealed ? null : unfinished;
}

/** Intact records with consecutive offsets in one file. */
export interface RunOutline {
  /** Index into `Outline.files`. */
  readonly file: number;
  /**
   * The run is part of the chain: the frames that a sequential read from the start of the file
   * reaches. Other runs follow corruption or are out of sequence.
   */
  readonly chain: boolean;
  readonly firstOffset: bigint;
  readonly records: number;
}

export function endOf(run: RunOutline): bigint {
  return run.firstOffset + BigInt(run.records);
}

export function runContains(run: RunOutline, offset: bigint): boolean {
  return run.firstOffset <= offset && offset < endOf(run);
}

export function rangeOfRun(run: RunOutline): OffsetRange {
  return { first: run.firstOffset, last: endOf(run) - 1n };
}

/** The index of the source that contains a run. */
export function sourceOf({ files }: Outline, run: RunOutline): number {
  return itemAt(files, run.file).source;
}

export function ownerOf(outline: Outline, run: RunOutline): Source {
  return itemAt(outline.sources, sourceOf(outline, run));
}

/** Whether a node has an intact record at this offset or later. Donors do not count. */
export function hasRecordsFrom(outline: Outline, offset: bigint): boolean {
  const runs = [...outline.runs, ...(outline.unverified ?? [])];
  return runs.some((run) => endOf(run) > offset && ownerOf(outline, run).role !== 'donor');
}

/** Whether the operator's choice forbids a source to supply any offset from `first` up to `end`. */
export function isRejectedIn(
  { rejectedFrom, rejectedRange }: Source,
  first: bigint,
  end: bigint,
): boolean {
  if (rejectedRange) return first <= rejectedRange.last && rejectedRange.first < end;
  return rejectedFrom !== undefined && rejectedFrom < end;
}

/** Whether a source is a leftover without a discarded tail. Replacing such a copy loses no live record. */
export function isOnlyLeftover({ isLeftover, discardedFrom }: Source): boolean {
  return isLeftover === true && discardedFrom === undefined;
}

/** Whether the operator has discarded a tail that may have expired. */
export function hasDiscardedTail({ sources }: Outline): boolean {
  return sources.some(({ discardedFrom }) => discardedFrom !== undefined);
}

/**
 * Whether a run starts its file at the offset in the file's name, or resumes it after a declared hole. An unnamed donor
 * has no such offset.
 */
export function startsFile(
  files: Outline['files'],
  { file, chain, firstOffset }: RunOutline,
): boolean {
  if (!chain) return false;
  const { baseOffset, holes = [] } = itemAt(files, file);
  if ((baseOffset ?? firstOffset) === firstOffset) return true;
  return holes.some(({ from, count }) => from + count === firstOffset);
}

/** The offsets of unverified runs that no source has a verified record for. */
export function unverifiedOnly(
  { runs }: Outline,
  unverified: readonly RunOutline[],
): OffsetRange[] {
  return subtractRanges(mergeRanges(unverified.map(rangeOfRun)), mergeRanges(runs.map(rangeOfRun)));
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

/**
 * Detects a segment's format from the copy's own files, then other nodes, then donors.
 *
 * @param suppliers the files that have chosen records. A misdirected write can give another file the wrong format.
 */
export function segmentFormat(
  { files, defaultFormat, supportsBatches = false }: Outline,
  source: number | null,
  suppliers = files.filter(({ records }) => records > 0),
): FormatName {
  const file =
    suppliers.find((one) => one.source === source) ??
    // Corruption can make a record file look like a batch file, which an older node cannot read.
    files.find(
      (one) =>
        supportsBatches && one.source === source && one.format === 'batch' && one.records === 0,
    ) ??
    suppliers[0] ??
    files.find(({ format }) => format !== null);
  return file?.format ?? defaultFormat ?? 'record';
}
