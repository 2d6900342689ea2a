import type { FormatName } from '../../format/frame-format.js';
import type { Aim } from '../../policy/model/question.js';
import type { Remaking } from '../../policy/model/made-record.js';
import type { EarlyListing } from '../copies/copy-files.js';
import type { Problem } from '../runtime/problem.js';
import type { Donor } from './donors.js';

/** A given node's copy of a segment, as far as the listing of its log root tells. */
export interface TaskCopy {
  readonly node: string;
  /** Links resolved. */
  readonly logRoot: string;
  /** Where it is, or is to be. */
  readonly directory: string;
  readonly exists: boolean;
  /** `null` if it is to be listed when it is read. */
  readonly early: EarlyListing | null;
  /** Why it is only read and not judged; `null` if it is to be repaired. */
  readonly skipped: string | null;
  /** What stands in the way of reading it. */
  readonly obstacle: Problem | null;
  /** Why it cannot be changed now: its records count all the same. */
  readonly barred: Problem | null;
  /** A repair of it that was cut short. */
  readonly begun: BegunRepair | null;
}

export interface BegunRepair {
  /** The quarantine entry that its note names; `null` if it kept nothing. */
  readonly entry: string | null;
  /**
   * - `finished`: it goes on to its end, with what it has kept
   * - `dropped`: the bytes on disk do not say any more what it left, and the copy is judged as it is
   */
  readonly outcome: 'finished' | 'dropped';
  /** Why it is dropped. */
  readonly reason: string | null;
}

/** One segment that is to be judged: plain data, for a worker thread. */
export interface RepairTask extends Aim {
  readonly segment: string;
  readonly copies: readonly TaskCopy[];
  readonly donors: readonly Donor[];
  readonly prefer: string | null;
  readonly remaking: Remaking;
  /** The format of placeholders if no file of the segment shows one. */
  readonly defaultFormat?: FormatName | undefined;
  /** The directory of a new copy that is to be written, instead of changing the given ones. */
  readonly out: { readonly logRoot: string; readonly directory: string } | null;
}
