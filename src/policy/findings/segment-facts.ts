import type { ControlFacts } from '../model/compare-verdict.js';
import type { Need } from '../model/need.js';
import type { CopyStatus } from '../model/copy-holding.js';
import type { Stretch } from '../common/offset-ranges.js';
import type { Explanation } from './finding.js';

/** Offsets whose records are whole nowhere, ends included, and the times (epoch ms) of the records around them. */
export interface LostRecords {
  readonly first: bigint;
  readonly last: bigint;
  readonly timestampBefore: bigint | null;
  readonly timestampAfter: bigint | null;
}

/**
 * What inventories leave open of some offsets, for a digest is over all records of a range together:
 *
 * - `same_records`: whether copies whose digests cannot be held against each other agree in the records that they share
 * - `true_record`: whether a frame that differs from the others' is a record, where it was only found or is an empty one
 * - `byte_size`: whether the records take the recorded bytes, where whole ranges do not add up to the seal's offsets
 * - `damaged_end`: whether another copy's records fill the damage at the end of one, where no metadata tells that end
 * - `keeps_up`: whether a running node lacks them for good, or only had its inventory taken before the others
 */
export interface NotKnown extends Stretch {
  readonly what: 'same_records' | 'true_record' | 'byte_size' | 'damaged_end' | 'keeps_up';
  /** Of `keeps_up`: the one that is behind. */
  readonly node?: string;
}

export type SegmentNotKnown = NotKnown & { readonly segment: string };

/** What putting the records of all copies together leaves open. */
export interface SegmentLosses {
  readonly lost: readonly LostRecords[];
  /** Offsets whose records are only whole where they may be part of another one's value: repairing tells. */
  readonly unsure: readonly Stretch[];
  /** Records of which copies hold different versions, and offsets among which these are. */
  readonly conflictRecords: bigint;
  readonly differing: readonly Stretch[];
  readonly notKnown: readonly NotKnown[];
}

export interface SegmentFacts extends SegmentLosses {
  readonly segment: string;
  readonly control: ControlFacts | null;
  readonly copies: readonly CopyNeed[];
  /** The node that leads it, if it is active. */
  readonly primary: string | null;
  /** Records that other replicas have and the primary lacks: a start costs them, unless the copies are levelled first. */
  readonly atRisk: readonly Stretch[];
  /** Records behind its seal whose offsets the metadata gives to no segment. */
  readonly unowned: readonly Stretch[];
}

export interface CopyNeed {
  readonly node: string;
  /** What verification says of its bytes; `null` for a copy that was not given. */
  readonly status: CopyStatus | null;
  readonly need: Need;
  /** Why it cannot be mended as it is, or what repairing cuts off, for a person. */
  readonly reason: string | null;
}

/** What only all copies of a segment together show. */
export interface SegmentFinding extends Explanation {
  /** A sentence for each case of it; none where it does not hold. */
  tell(segments: readonly SegmentFacts[]): string[];
}
