import type { SegmentId } from '../format/layout/names.js';

interface SegmentFacts extends SegmentId {
  /** The name of its directories, `<topic>-r<range>-s<segment>`. */
  readonly name: string;
  readonly startOffset: bigint;
  /** Epoch milliseconds; absent or `null` if the metadata does not record it. */
  readonly openedAt?: bigint | null;
  /** The first of the replica set. */
  readonly primary: string;
  /** The nodes that hold a copy, in the control plane's order; never empty, none twice. */
  readonly replicaSet: readonly string[];
}

export interface SealedSegment extends SegmentFacts {
  readonly state: 'sealed';
  /** Records. `startOffset + length` fits 64 bits. */
  readonly length: bigint;
  /** Bytes of those records' frames. */
  readonly byteSize: bigint;
  /** Milliseconds since the Unix epoch, if known. */
  readonly sealedAt?: bigint | null;
}

export interface ActiveSegment extends SegmentFacts {
  readonly state: 'active';
}

export type ListedSegment = SealedSegment | ActiveSegment;

/** A segment whose directory the toolkit cannot name: its topic is not path-safe, or a `seq` is null. */
export interface ForeignSegment {
  /** For people; it names no directory. An unknown number is written `?`. */
  readonly label: string;
  readonly replicaSet: readonly string[];
}

/** The end of a sealed segment: the offset just past its last record. */
export function endOffset(segment: SealedSegment): bigint {
  return segment.startOffset + segment.length;
}
