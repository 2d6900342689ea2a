/* What the log directories prove about the metadata. Each host lists its copies, and then answers a query for each. */
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import type { LostStretch } from '../../../control-plane/lost-offsets.js';

/** Stands for the donors among the nodes. */
export const DONOR = '';

/** A segment directory. */
export interface SegmentDirectory {
  readonly segment: string;
  /** The offset in the name of the first file; `null` if there is none. */
  readonly start: bigint | null;
  /** It has the `SEALED` marker. Only a node's listing sets this. */
  readonly isFenced?: boolean;
}

/** The size of a copy up to an offset. */
export interface Extent {
  /** Exclusive. */
  readonly end: bigint;
  readonly bytes: bigint;
}

export interface CopyQuery {
  readonly segment: string;
  /** The offsets at which the segment may have been sealed. */
  readonly probes: readonly bigint[];
  /** The topic's key bits, if the positions of the keys are needed. */
  readonly keyBits: number | null;
  /** The only seal in question. A copy of exactly this size is taken to match it, and only its first record is read. */
  readonly seal: Extent | null;
  /** The ranges for which to digest the records. */
  readonly digestsOf?: readonly OffsetRange[];
}

/** Covers the records after corruption too, and counts a corrupt record whose header is intact. */
export interface CopyEvidence extends SegmentDirectory {
  readonly start: bigint;
  readonly isBatch: boolean;
  /** The offset after the last record or declared hole; `start` if there is none. */
  readonly end: bigint;
  readonly offsets: readonly OffsetRange[];
  /** Up to the last record below each probe, and up to `end`. Empty for batches. */
  readonly extents: readonly Extent[];
  /** The earliest timestamp of an intact record; `null` if there is none, or if an unread copy's first is corrupt. */
  readonly earliest: bigint | null;
  /** The timestamp of the record at `start`; `null` if that record is corrupt, missing or a placeholder. */
  readonly firstTimestamp: bigint | null;
  /** The bounds of the key positions, without placeholders; `null` if there are none or they were not requested. */
  readonly keys: { readonly lowest: number; readonly highest: number } | null;
  /** With `keys`: the bits that are set in the hash of every key, and of any key. They need no number of key bits. */
  readonly hashBits?: { readonly every: number; readonly any: number };
  /** Only if its manifests declare holes: those holes, and the size of its files. */
  readonly declared?: { readonly lost: readonly LostStretch[]; readonly storedBytes: bigint };
  /** Only if a manifest counts records with a TTL. */
  readonly hasTtls?: true;
  /** Only if `digestsOf` is given: the ranges of the intact records. */
  readonly intact?: readonly OffsetRange[];
  /** For each range of `digestsOf`, the CRC-32 of the checksums of its intact records. */
  readonly digests?: readonly (OffsetRange & { readonly digest: number })[];
}

/** By node. */
export type ByNode<T> = ReadonlyMap<string, readonly T[]>;
