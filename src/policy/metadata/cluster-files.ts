/* The facts about the files on the volumes with which the metadata is compared. */
import type { LostStretch } from '../../control-plane/lost-offsets.js';
import { isDamage, type TailClass } from '../../format/scan/tail.js';
import type { OverrunSample } from '../overruns/after-seal.js';
import { isSealedAroundRot, spanEnd, type Seal } from '../../control-plane/seal.js';

export const COPY_FACTS = [
  'baseOffset',
  // The offset at which the copy becomes corrupt, if no intact record follows. An interrupted write
  // does not count, because it was never a record.
  'corruptTailOffset',
  // The offset after the last intact record, even if that record follows corruption.
  'endOffset',
  // The logical size of a copy that has a fence.
  'fencedBytes',
  // Shows the age of the copy, even if its first record is corrupt.
  'firstIntactTimestamp',
  // Identifies the copy's history. Unknown if the first record is corrupt.
  'firstTimestamp',
  // Like `endOffset`, but also counts the complete frames in a corrupt tail. Garbage and a torn write are none.
  // Unknown if a bad sector can hide further frames.
  'framesEndOffset',
  // The size that a node compares with the sealed size.
  'logicalBytes',
  // The size of the records, without preallocated space or declared holes. A corrupt file counts in full. Takes a full read.
  'recordBytes',
] as const;

export type CopyFact = (typeof COPY_FACTS)[number];

/**
 * - `ends`: the copy is shorter, or only blank space follows
 * - `exceeds`: a record beyond the seal starts there
 * - `undecided`: only a full read can tell, as with a torn write, corruption, batches or a wrong sealed size
 */
export const SEAL_SAMPLES = ['ends', 'exceeds', 'undecided'] as const;

export type SealSample = (typeof SEAL_SAMPLES)[number];

/** Facts about one copy, read on demand. `null` means unknown or not applicable. */
export interface CopyProbe extends Readonly<Record<CopyFact, () => bigint | null>> {
  readonly node: string;
  /**
   * Whether the copy has only preallocated space from this logical size on. Normally reads one page, and so misses
   * later data: never let the result justify a write. Absent if the files are not available, and `null` until the
   * copy's host has responded.
   */
  readonly looksBlankFrom?: (size: bigint) => boolean | null;
  /**
   * Samples the bytes after the sealed size. The result `ends` can miss records after lost pages. Absent if nothing is
   * known about the records, and `null` until the copy's host has responded.
   */
  readonly sampleSeal?: (seal: Seal) => SealSample | null;
  /**
   * Says what follows the seal in a copy that is larger than the sealed size. Shares the read of `sampleSeal`, and adds
   * at most a few pages. Absent if the files are not available, and `null` until the copy's host has responded.
   */
  readonly sampleOverrun?: (seal: Seal) => OverrunSample | null;
  /**
   * Whether `logicalBytes` may include preallocated space. Reads only a sample. Absent if the files are not available,
   * and `null` until the copy's host has responded.
   */
  readonly looksPreallocated?: () => boolean | null;
  /**
   * Whether a manifest declares a hole that these stretches omit. Absent if the files are not available, and `null`
   * until the copy's host has responded.
   */
  readonly hasHoleOutside?: (lost: readonly LostStretch[]) => boolean | null;
}

export const UNKNOWN_FACTS = Object.fromEntries(
  COPY_FACTS.map((fact) => [fact, () => null]),
) as Record<CopyFact, () => null>;

/** The segment directories of the given nodes. */
export interface ClusterFiles {
  /** Includes every segment on disk that the metadata does not list. May contain duplicates. */
  readonly segments: readonly string[];
  readonly copiesOf: (segment: string) => readonly CopyProbe[];
  /** Nodes that have other segments but not this one. An empty volume is no sign of retention. */
  readonly missingOn: (segment: string) => readonly string[];
  /** Nodes that have no segment at all. */
  readonly emptyNodes: readonly string[];
  /** The empty nodes that lack the format marker too, so that their copies may be on a volume that is not mounted. */
  readonly unmountedNodes?: readonly string[];
  /** The time of a listed segment's first intact record. Unlike `copiesOf`, it covers the healthy segments too. */
  readonly startTimeOf?: (segment: string) => bigint | null;
  /** Absent unless the command has read every record. */
  readonly hasCorruptCopy?: (segment: string) => boolean;
}

export const NO_FILES: ClusterFiles = {
  segments: [],
  copiesOf: () => [],
  missingOn: () => [],
  emptyNodes: [],
};

export function recordSizesOf(copies: readonly CopyProbe[]): (bigint | null)[] {
  return copies.map((copy) => copy.recordBytes());
}

/**
 * Whether the copy's records have the sealed size. After the server has sealed a copy around rot, the corrupt file
 * counts in full until its manifest is written. The end of its records must then identify the copy.
 */
export function hasSealedSize(copy: CopyProbe, seal: Seal): boolean {
  if (copy.recordBytes() === seal.byteSize) return true;
  if (!isSealedAroundRot(seal)) return false;

  const end = copy.endOffset();
  return end !== null && seal.endOffset <= end && end <= spanEnd(seal);
}

/** One file's share of `recordBytes`. Records may follow corruption, so the valid prefix would be too small. */
export function recordBytesOf(file: {
  readonly classification: TailClass;
  readonly logicalBytes: number;
  readonly sizeBytes: number;
}): number {
  return isDamage(file.classification) ? file.sizeBytes : file.logicalBytes;
}

/** Whether the copy ends at this offset, or may have ended there before its tail became corrupt. */
export function mayEndAt(copy: CopyProbe, offset: bigint): boolean {
  const corruptFrom = copy.corruptTailOffset();
  return corruptFrom === null ? copy.endOffset() === offset : corruptFrom <= offset;
}
