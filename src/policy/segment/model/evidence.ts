import type { Interruptible } from '../../../basics/interruptible.js';
import type { ReconstructionOptions } from './reconstructed-record.js';
import type { ChosenSpan, KnownSpan, Span, SpanBounds, VersionOutline } from './choice.js';
import type { Outline, RunOutline } from './outline.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';

/** The queries that an assessment needs, implemented over file contents or inventory digests. */
export interface Evidence<V extends VersionOutline> {
  readonly outline: Outline;
  /**
   * Groups the sources by identical records in `[start, end)`.
   *
   * @param cuts additional offsets at which to split spans.
   */
  versions(start: bigint, end: bigint, cuts: readonly bigint[]): Interruptible<Span<V>[]>;
  /** The same evidence for a selection of its runs. */
  withRuns(selection: RunSelection): Evidence<V>;
  /** Finds the runs that are inside another frame or cannot fit their position. Requires the file contents. */
  disprovenRuns?(
    proven: ReadonlySet<RunOutline>,
  ): Readonly<Record<'embedded' | 'misplaced', readonly RunOutline[]>>;
  /** Compares the chosen records with the manifests. Requires the file contents. */
  checkManifests?(spans: readonly ChosenSpan<V>[]): ManifestVerdicts;
  /** The total size of the records. `spans` covers the entire segment. */
  sizeOf(spans: readonly KnownSpan<V>[]): SizeBounds;
  /** The timestamp of a source's first record, in epoch milliseconds; `null` if unknown. */
  firstTimestamp(source: number): bigint | null;
  /** The offset of a source's last record that is newer than `time`, or `null`. Requires the file contents, and reads the records. */
  lastNewerOffset?(source: number, time: bigint, within?: SpanBounds): bigint | null;
  /** Whether a source has a placeholder at this offset. */
  hasPlaceholder(source: number, offset: bigint): boolean;
  /** The corruption after the last intact record of the file at this index, or `null`. */
  corruptTail(file: number): CorruptTail | null;
  /** Whether the chosen records are large enough to account for the unidentified bytes of a source's tail. */
  accountsFor(source: number, frames: TailFrames, spans: readonly ChosenSpan<V>[]): boolean;
  /** Compares the last chosen record with the frame in its place in a source's corrupt tail. Requires the file contents. */
  compareTail?(source: number, spans: readonly ChosenSpan<V>[]): TailComparison;
  /** Covers a corrupt tail with another source's records. Returns the new end and what remains. */
  coverCorruptTail(end: bigint, damage: CorruptTail): CopyEnd;
  /**
   * Reconstructs records that no source has intact. Requires access to the file contents.
   *
   * @param openEnd the end of the last span, if a corrupt tail there may contain more records.
   */
  reconstruct?(
    spans: readonly ChosenSpan<V>[],
    reconstruction: ReconstructionOptions,
    openEnd: bigint | null,
    sources: Outline['sources'],
  ): Interruptible<readonly ChosenSpan<V>[]>;
  /** Creates the placeholders that extend a segment. Requires access to the file contents. */
  pad?(bounds: SpanBounds, previous: ChosenSpan<V> | undefined): KnownSpan<V>;
}

/** The runs that are not proven, and the sources if their marks change. */
export type RunSelection = Readonly<
  Record<'embedded' | 'rejected' | 'unproven', ReadonlySet<RunOutline>>
> &
  Partial<Pick<Outline, 'sources'>>;

/** Drops the embedded runs, and moves the rejected runs to `unverified`. */
export function selectRuns<
  R extends RunOutline,
  O extends { runs: readonly R[]; unverified?: readonly R[] },
>(outline: O, { embedded, rejected, unproven, sources }: RunSelection): O {
  const runs = outline.runs.filter((run) => !embedded.has(run) && !rejected.has(run));
  const unverified = [
    ...(outline.unverified ?? []),
    ...outline.runs.filter((run) => rejected.has(run)),
  ];
  return { ...outline, runs, unverified, unproven, ...(sources && { sources }) };
}

/** Offsets whose records match a manifest's hash, and offsets that a manifest contradicts. */
export type ManifestVerdicts = Readonly<Record<'confirmed' | 'refuted', readonly OffsetRange[]>>;

/** Bounds in bytes. They are equal if the exact size is known. */
export interface SizeBounds {
  readonly least: number;
  readonly most: number;
}

export interface CorruptTail {
  /** `null` if the inventory does not record the size. */
  readonly bytes: number | null;
  /** Batch files only: the exclusive end offset that the corrupt batches' headers declare. */
  readonly end?: bigint | undefined;
  /**
   * Nothing shows that the tail continues the chosen records, so it is reported but not reconstructed.
   * Example: offsets 7 and 8 are corrupt on n3, and its peers have since stored another record at offset 7.
   */
  readonly mayDiverge?: true;
  /** The tail has no further records, but other ones than those that the repair writes in their place. */
  readonly isReplaced?: true;
  /** The tail is in a donor, and not in the copy itself. */
  readonly isOfDonor?: true;
  /** Absent in inventories from before 0.11.0. */
  readonly frames?: TailFrames | undefined;
}

export type TailComparison = 'agrees' | 'differs' | 'unknown';

/** The frames that can be recognized in a corrupt tail. */
export interface TailFrames {
  /** The offset after their last record. Without such frames, it is the offset at which the tail begins. */
  readonly end: bigint;
  /** The position in the stored file after those frames. */
  readonly position: number;
  /** The bytes after them, unless those are an interrupted write or too few for a record. They can be garbage or destroyed records. */
  readonly unidentifiedBytes: number;
}

/** The part of a tail of corrupt batches that extends past `end`, or `null`. */
export function remainderOf(
  tail: CorruptTail | null,
  end: bigint,
): (CorruptTail & { readonly end: bigint }) | null {
  return tail?.end !== undefined && tail.end > end ? { bytes: null, end: tail.end } : null;
}

export interface CopyEnd {
  readonly end: bigint;
  /** Corrupt records or a partial write after `end`. Only set if no seal defines the end. */
  readonly damage: CorruptTail | null;
}

/** The tail of a copy's last file. */
export interface LogTail {
  readonly sealed: boolean;
  /** Bytes written after the last intact record. */
  readonly damagedBytes: number;
  /** The exclusive end offset that the headers of corrupt batches in those bytes declare. */
  readonly declaredEnd?: bigint;
  /** Absent without such bytes, and in inventories from before 0.11.0. */
  readonly frames?: TailFrames;
  /** Only for a file with a bad sector, which the other facts take for corrupt bytes. See `COPY_FACTS`. */
  readonly framesEndOffset?: bigint | null;
  /** The bytes look like an interrupted write. */
  readonly unfinished: boolean;
}

/** @param endOffset the offset after the copy's last intact record. */
export function framesEndOf(tail: LogTail | undefined, endOffset: bigint | null): bigint | null {
  if (tail?.framesEndOffset !== undefined) return tail.framesEndOffset;
  return tail?.frames?.end ?? endOffset;
}
