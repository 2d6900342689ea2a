import type { SegmentId } from '../format/layout/names.js';
import { isOperatorSeal, type LostStretch } from './lost-offsets.js';

export type RangeId = Pick<SegmentId, 'topic' | 'range'>;

/** Facts that only the Raft state records. Each is absent if it does not apply. */
export interface RaftFacts {
  /** Why this entry may differ after a restart. No command changes such a segment. */
  readonly uncertain?: string;
  /** Records below this offset were purged. */
  readonly logicalStart?: bigint;
  readonly legalHold?: true;
  readonly format?: 'batch';
}

interface SegmentFacts extends SegmentId, RaftFacts {
  /** The segment's directory name, `<topic>-r<range>-s<segment>`. */
  readonly name: string;
  readonly startOffset: bigint;
  /** Epoch milliseconds; absent or `null` if the metadata does not record it. */
  readonly openedAt?: bigint | null;
  /** The first node of the replica set. */
  readonly primary: string;
  /** The nodes that store a copy, in the control plane's order. Non-empty and unique. */
  readonly replicaSet: readonly string[];
}

export interface SealedSegment extends SegmentFacts {
  readonly state: 'sealed';
  /** The sealed length, in offsets, of which `lost` have no record. `startOffset + length` fits in 64 bits. */
  readonly length: bigint;
  /** The sealed size: total bytes of the records' frames. */
  readonly byteSize: bigint;
  /** Absent if there are none. */
  readonly lost?: readonly LostStretch[];
  /** Milliseconds since the Unix epoch, if known. */
  readonly sealedAt?: bigint | null;
  /**
   * In place of `sealedAt`, the latest instant that a date without a zone can mean. Only the check for a reused name
   * may use it. Elsewhere a late time is unsafe: it would make a new segment look expired, and an expired one lost.
   */
  readonly sealedBefore?: bigint;
  /** A snapshot has a time that cannot be read. The seal may be of any age, so the volumes must confirm it. */
  readonly isTimeUnreadable?: true;
}

export interface ActiveSegment extends SegmentFacts {
  readonly state: 'active';
}

export type ListedSegment = SealedSegment | ActiveSegment;

/** The last entry of a segment that the Raft log deletes, alone or with its topic. */
export interface DeletedSegment extends Pick<SegmentFacts, 'name' | 'startOffset' | 'replicaSet'> {
  /** `null` if the segment was still active. */
  readonly byteSize: bigint | null;
  /** Absent if the segment was still active. */
  readonly endOffset?: bigint;
  /** In epoch milliseconds. Absent if the segment was still active, or the time is unknown. */
  readonly sealedAt?: bigint;
  /** The records below this offset had been purged. */
  readonly logicalStart?: bigint;
  /** Its topic was retired, so no later segment can have this name. */
  readonly isRetired?: true;
  /** An election could still undo the deletion. */
  readonly isUncommitted?: true;
}

export function isDeletionCommitted({ isUncommitted }: DeletedSegment): boolean {
  return !isUncommitted;
}

/** A segment with no derivable directory name: its topic is not path-safe, or a `seq` is null. */
export interface ForeignSegment {
  /** For display only; not a directory name. Unknown numbers appear as `?`. */
  readonly label: string;
  readonly replicaSet: readonly string[];
}

/** The end of a sealed segment's offsets, lost or not, where the next segment starts. See `Seal` for its records. */
export function endOffset(segment: Pick<SealedSegment, 'startOffset' | 'length'>): bigint {
  return segment.startOffset + segment.length;
}

/** Whether the server truncates the copies of the segment that are larger than its sealed size. */
export function isSealedByOperator(entry: ListedSegment | null | undefined): boolean {
  return entry?.state === 'sealed' && isOperatorSeal(entry.lost ?? []);
}
