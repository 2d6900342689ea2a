import type { FormatName } from '../../format/frame-format.js';
import type { SegmentTarget } from '../../policy/segment/model/assessment-request.js';
import type { ReconstructionOptions } from '../../policy/segment/model/reconstructed-record.js';
import type { CachedListing } from '../copies/copy-files.js';
import type { Problem } from '../runtime/problem.js';
import type { Donor } from '../donors/donors.js';
import type { UnprovenChoice } from '../../policy/segment/model/unproven.js';

/** One node's copy of a segment, as known from the listing of its log directory. */
export interface TaskCopy {
  readonly node: string;
  /** With symlinks resolved. */
  readonly logRoot: string;
  /** The segment directory, which may not exist yet. */
  readonly directory: string;
  readonly exists: boolean;
  /** A cached file listing; `null` to list the copy when it is read. */
  readonly cachedListing: CachedListing | null;
  /** Why the copy is only used as a source; `null` if it is to be repaired. */
  readonly skipped: string | null;
  /** Why the copy cannot be read. */
  readonly readError: Problem | null;
  /** Why the copy cannot be changed now. Its records can still repair other copies. */
  readonly writeError: Problem | null;
  /** An interrupted repair of this copy. */
  readonly begun: InterruptedRepair | null;
}

export interface InterruptedRepair {
  /** The quarantine entry in the intent marker; `null` if the repair made no backup. */
  readonly entry: string | null;
  /**
   * - `finished`: the repair is resumed with its existing backup
   * - `dropped`: the files no longer match the interrupted repair, so the copy is reassessed
   */
  readonly outcome: 'finished' | 'dropped';
  /** Why the repair cannot be resumed. */
  readonly reason: string | null;
}

/** A segment to assess. Must be plain data, because it is sent to a worker thread. */
export interface RepairTask extends SegmentTarget {
  readonly segment: string;
  readonly copies: readonly TaskCopy[];
  readonly donors: readonly Donor[];
  /** Directories such as `orders-r0-s0.bak`. They are not donors, but a repair that would lose their records is refused. */
  readonly savedCopies?: readonly string[];
  /** Set only for an active segment whose primary is among these nodes. Its copies may grow during the reading. */
  readonly runningNodes?: readonly string[];
  readonly prefer: string | null;
  readonly reconstruction: ReconstructionOptions;
  readonly unproven?: UnprovenChoice | undefined;
  /** The format of placeholders if no file of the segment shows one. */
  readonly defaultFormat?: FormatName | undefined;
  /** Where to write a new copy instead of changing the existing copies. */
  readonly out: { readonly logRoot: string; readonly directory: string } | null;
}
