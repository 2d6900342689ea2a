import { larger } from '../../../basics/bigints.js';
import { sumOf } from '../../../basics/lists.js';
import { mergeRanges, subtractFromRange, type OffsetRange } from '../../../basics/offset-ranges.js';
import type { TailFrames } from './evidence.js';
import type { LostStretch } from '../../../control-plane/lost-offsets.js';
import { offsetsOfFile, hasInvalidFrames } from '../../common/file-offsets.js';
import type { AbandonedOffsets } from '../../../format/scan/measure-loss.js';

/**
 * The result of reading one copy:
 *
 * - `torn`, `rot`, `bad_index`: verification failed
 * - `unreadable`: the copy exists but could not be read completely
 * - `empty`: the directory has no log file
 * - `missing`: the directory does not exist
 */
export const COPY_STATUSES = [
  'ok',
  'torn',
  'rot',
  'bad_index',
  'unreadable',
  'empty',
  'missing',
] as const;
export type CopyStatus = (typeof COPY_STATUSES)[number];

/** Whether the copy has a corrupt log file or index, or could not be read. */
export function failsVerification(copy: Pick<CopyHolding, 'status'>): boolean {
  const { status } = copy;
  return status === 'torn' || status === 'rot' || status === 'unreadable' || hasBadIndex(copy);
}

/** Whether the copy exists and all its log files are intact. Its indexes may be corrupt. */
export function hasIntactLogs(copy: Pick<CopyHolding, 'status'>): boolean {
  return copy.status === 'ok' || copy.status === 'empty' || hasBadIndex(copy);
}

/** Whether the log files have any defect other than an interrupted final write. */
export function isCorrupt({ status, unfinishedWrite, gaps, files }: CopyHolding): boolean {
  const isDamaged = (status === 'torn' || status === 'rot') && !unfinishedWrite;
  return isDamaged || gaps.length > 0 || files.some(hasInvalidFrames);
}

/** Whether the copy was read, and its log files have no defect of their own. */
export function isIntactCopy(copy: CopyHolding): copy is MeasuredHolding {
  return isMeasured(copy) && hasIntactLogs(copy) && !isCorrupt(copy);
}

/** Whether verification rejected one of the copy's sidecar indexes. */
export function hasBadIndex({ status }: Pick<CopyHolding, 'status'>): boolean {
  return status === 'bad_index';
}

export interface ComparedFile {
  readonly baseOffset: bigint;
  /** Bytes. */
  readonly size: number;
  /** Digest of the entire file, including the tail. */
  readonly md5: string;
  readonly records: number;
  /** Length of the valid prefix, in bytes. */
  readonly valid: number;
  /** The declared holes that the scan skipped. Absent if there are none. */
  readonly holes?: readonly LostStretch[];
  /** With `holes`: the size of the records as record frames, which omits the holes. */
  readonly recordBytes?: number;
  /** Position of the first frame with an unexpected offset, if any. */
  readonly firstOutOfSequencePosition?: number;
  /** Position of the first frame that has a valid checksum but cannot be decoded, if any. */
  readonly firstUnreadablePosition?: number;
  /** Batch files only: the size of the records when encoded as record frames. */
  readonly logicalBytes?: number;
  /** The exclusive end offset implied by a sealed file's index, if the file ends before it. */
  readonly namedEnd?: bigint;
}

/** A summary of one copy's contents, from its files or from an inventory. */
export type CopyHolding = MeasuredHolding | UnmeasuredHolding;

type Measure =
  'fenced' | 'records' | 'bytes' | 'firstOffset' | 'nextOffset' | 'digest' | 'trailing';

/** A missing or unreadable copy: all measurements are `null` and all lists are empty. */
interface UnmeasuredHolding
  extends Omit<MeasuredHolding, 'status' | Measure>, Readonly<Record<Measure, null>> {
  readonly status: 'missing' | 'unreadable';
}

export interface MeasuredHolding {
  readonly status: Exclude<CopyStatus, UnmeasuredHolding['status']>;
  /** The `SEALED` marker exists. */
  readonly fenced: boolean;
  /** Records, and the bytes of their frames, in the valid prefixes of all files. */
  readonly records: number;
  readonly bytes: number;
  /** First offset and exclusive end offset of the records, derived from file names, record counts and holes. */
  readonly firstOffset: bigint | null;
  readonly nextOffset: bigint | null;
  /** Gaps and overlaps between consecutive files. */
  readonly gaps: readonly SegmentGap[];
  /** MD5 over the valid prefixes, in order. */
  readonly digest: string;
  /** Non-zero bytes after the valid prefixes. */
  readonly trailing: number;
  readonly files: readonly ComparedFile[];
  /** Offsets that contain placeholders. Absent if there are none. */
  readonly filled?: readonly OffsetRange[];
  /** Set if the only defect is an interrupted final write, which a restart drops. */
  readonly unfinishedWrite?: true;
  /** Intact records that are unreadable because they follow corruption. Absent if none. */
  readonly behindDamage?: readonly UnreachableRange[];
  /** What the server discards if this is the only copy of an active segment. Absent if it would not seal the copy. */
  readonly lostIfSealed?: readonly AbandonedOffsets[];
}

export function isMeasured(copy: CopyHolding): copy is MeasuredHolding {
  return copy.records !== null;
}

export function unmeasured(status: 'unreadable' | 'missing'): CopyHolding {
  const nothing = { fenced: null, records: null, bytes: null, digest: null, trailing: null };
  const offsets = { firstOffset: null, nextOffset: null, gaps: [] };
  return { status, ...nothing, ...offsets, files: [] };
}

/** The size that healing measures for a copy that its node has not opened. Blank space counts, except after batches or holes. */
export function closedSizeOf({ files }: Pick<CopyHolding, 'files'>): number {
  return sumOf(files, ({ size, logicalBytes, recordBytes }) => recordBytes ?? logicalBytes ?? size);
}

/** A range of intact records that follow corruption in their file. */
export interface UnreachableRange extends OffsetRange {
  /** A node restart may discard these records as part of a torn tail: a release that can start on the volume does. */
  readonly discarded: boolean;
  /** The frames may be embedded in the value of a corrupt record. */
  readonly doubtful: boolean;
}

/** The offset after the last intact record, even if it follows corruption; `null` without a log file. */
export function intactEndOf({ nextOffset, behindDamage = [] }: CopyHolding): bigint | null {
  return nextOffset === null
    ? null
    : behindDamage.map(({ last }) => last + 1n).reduce(larger, nextOffset);
}

/**
 * Whether a copy's records take up as many bytes as a shorter copy with its corrupt tail.
 * If its records follow corruption, the size of its files serves as an upper bound.
 */
export function coversTail(copy: CopyHolding, shorter: CopyHolding, frames: TailFrames): boolean {
  const end = intactEndOf(copy);
  if (end === null || end <= frames.end) return false;
  const tailEnd =
    sumOf(shorter.files.slice(0, -1), ({ size }) => size) +
    frames.position +
    frames.unidentifiedBytes;
  // A file of records is larger than the same records in compressed batches. A destroyed file of batches looks like one.
  const isLogical = shorter.files.every(({ logicalBytes }) => logicalBytes === undefined);
  const bytesOf = ({ size, valid, logicalBytes = valid }: ComparedFile): number =>
    (isLogical ? Math.max(logicalBytes, valid) : valid) + (copy.behindDamage ? size - valid : 0);
  return sumOf(copy.files, bytesOf) >= tailEnd;
}

/** The offsets that a node can read from a copy. */
export function readableRangesOf({ files }: Pick<CopyHolding, 'files'>): OffsetRange[] {
  return mergeRanges(files.flatMap(offsetsOfFile));
}

/** The offsets of the intact records, even if they follow corruption. */
export function intactOffsetsOf(copy: CopyHolding): OffsetRange[] {
  return mergeRanges([...readableRangesOf(copy), ...(copy.behindDamage ?? [])]);
}

/** The readable offsets, excluding files with out-of-sequence or undecodable frames. */
export function inSequenceRangesOf({ files }: Pick<CopyHolding, 'files'>): OffsetRange[] {
  return readableRangesOf({ files: files.filter((file) => !hasInvalidFrames(file)) });
}

/** Drops the gaps between files that are declared lost. Healing writes one file for each readable stretch. */
export function withoutDeclaredGaps(copy: CopyHolding, holes: readonly OffsetRange[]): CopyHolding {
  const gaps = copy.gaps.flatMap((gap) =>
    gap.kind === 'missing'
      ? subtractFromRange(gap, holes).map((rest) => ({ ...gap, ...rest }))
      : gap,
  );
  return { ...copy, gaps };
}

export interface SegmentGap {
  readonly segment: string;
  readonly kind: 'missing' | 'overlap';
  /** The inclusive range that is in neither file, or in both. */
  readonly first: bigint;
  readonly last: bigint;
  /** Paths of the two files, in the order of their offsets. */
  readonly after: string;
  readonly before: string;
  /** A seal with lost offsets could explain the gap, but no metadata was available. */
  readonly mayBeDeclared?: true;
}

/** The offset after the last record of the longest copy; `null` if no copy has a record. */
export function endOfLongest(copies: ReadonlyMap<string, CopyHolding>): bigint | null {
  const ends = [...copies.values()].flatMap((copy) => intactEndOf(copy) ?? []);
  return ends.length > 0 ? ends.reduce(larger) : null;
}
