import type { OffsetRange } from '../../../basics/offset-ranges.js';
import type { ConflictCause } from '../model/choice.js';
import type { ControlFacts } from '../model/compare-verdict.js';
import type { CopyStatus } from '../model/copy-holding.js';
import type { Need } from '../model/need.js';
import type { UnprovenRecords } from '../model/unproven.js';
import type { Explanation } from './finding.js';
import type { AbandonedOffsets } from '../../../format/scan/measure-loss.js';

/** An inclusive range of unrecoverable offsets, with its neighbours' timestamps (epoch ms). */
export interface LostRecords {
  readonly first: bigint;
  readonly last: bigint;
  readonly timestampBefore: bigint | null;
  readonly timestampAfter: bigint | null;
}

/**
 * A question that inventories cannot answer, because each digest covers a range of records:
 *
 * - `same_records`: do copies with incomparable digests agree on their shared records?
 * - `true_record`: is a differing frame a real record, or an embedded frame or placeholder?
 * - `byte_size`: do the records match the sealed size, if the seal falls inside a range?
 * - `damaged_end`: can other replicas replace a corrupt tail whose end is not in the metadata?
 * - `keeps_up`: is a running node lagging, or was its inventory just taken earlier?
 */
export interface NotKnown extends OffsetRange {
  readonly what: 'same_records' | 'true_record' | 'byte_size' | 'damaged_end' | 'keeps_up';
  /** For `keeps_up`: the lagging node. */
  readonly node?: string;
}

export type SegmentNotKnown = NotKnown & { readonly segment: string };

/** The problems that remain after merging the records of all copies. */
export interface SegmentLosses {
  readonly lost: readonly LostRecords[];
  /** Offsets found only in frames that may be embedded in another record. Repair decides. */
  readonly unsure: readonly OffsetRange[];
  /** The number of conflicting records. `differing` has the ranges that contain them. */
  readonly conflictRecords: bigint;
  readonly differing: readonly OffsetRange[];
  readonly notKnown: readonly NotKnown[];
}

interface LossAtStart {
  /** The offsets that the seal would declare lost. */
  readonly offsets: readonly AbandonedOffsets[];
  /** The intact records among them. */
  readonly intact: readonly OffsetRange[];
}

export interface SegmentFacts extends SegmentLosses {
  readonly segment: string;
  readonly control: ControlFacts | null;
  readonly copies: readonly CopyNeed[];
  /** `null` unless the segment is active. */
  readonly primary: string | null;
  /** Records that the primary lacks. Starting the nodes before a resync loses them. */
  readonly atRisk: readonly OffsetRange[];
  /** Records after the sealed length whose offsets the metadata assigns to no segment. */
  readonly unowned: readonly OffsetRange[];
  /** The followers whose fences leave this active segment without a majority for writes. */
  readonly fencedFollowers?: readonly string[];
  /** The replicas of an active segment that take no write, because they end in an empty sealed file. Absent if there are none. */
  readonly emptySealedFiles?: readonly string[];
  /** The sealed offsets that never had a record, because the seal measured an expired copy. Absent if there are none. */
  readonly unwritten?: readonly OffsetRange[];
  /** Set if this is the only copy of an active segment, and the server would seal it around its corruption. */
  readonly lossAtStart?: LossAtStart;
  /** Absent if there are none, and with inventories. */
  readonly unproven?: readonly UnprovenRecords[];
  /** Set if the conflicting records have only one version, and this is why they need a decision. */
  readonly conflictCause?: ConflictCause;
}

/**
 * What a copy's `reason` means for a decision. A reason without a code is only information.
 *
 * - `data_loss`: the repair removes data that may be records of the segment
 * - `reused_name`: the copy may belong to an earlier segment of the same name
 */
export type ReasonCode = 'data_loss' | 'reused_name';

export interface CopyNeed {
  readonly node: string;
  /** The verification result; `null` if the copy was not supplied. */
  readonly status: CopyStatus | null;
  readonly need: Need;
  /** A message explaining why the copy cannot be repaired, or what repair will truncate. */
  readonly reason: string | null;
  readonly reasonCode?: ReasonCode;
}

/** A finding that requires comparing all copies of a segment. */
export interface SegmentFinding extends Explanation {
  /** Returns one message per occurrence. */
  describe(segments: readonly SegmentFacts[]): string[];
}
