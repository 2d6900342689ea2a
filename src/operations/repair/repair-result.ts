import type { Prediction } from '../../engine/commit/forecast.js';
import type { ConsumerGap } from '../../policy/segment/model/consumer-gap.js';
import { countsOf } from '../../basics/lists.js';
import type { CopyReason } from '../../policy/segment/assess/copy-reason.js';
import type { Taken } from '../../policy/segment/repair/layout.js';
import type { NodeRepairCount } from '../../policy/segment/repair/repair-limit.js';
import type { CopyRepair } from '../../policy/segment/repair/plan-repair.js';
import type { SegmentRebuild } from '../../engine/repair/segment-rebuild.js';
import type { UndoableRun } from '../../engine/quarantine/current-run.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { InterruptedRepair } from '../../engine/repair/repair-task.js';
import type { SegmentUnproven } from '../../policy/segment/model/unproven.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';

export const REPAIR_OUTCOMES = [
  'whole',
  'mended',
  'healed',
  'spliced',
  'filled',
  'short',
  'incomplete',
  'conflict',
  'unsettled',
  'skipped',
  'refused',
  'failed',
  'stale',
] as const satisfies readonly (CopyRepair['outcome'] | 'refused' | 'failed' | 'stale')[];
export type RepairOutcome = (typeof REPAIR_OUTCOMES)[number];

export interface RepairedCopy extends CopyReason {
  /** The node name; `null` for a copy written to `--out`. */
  readonly replica: string | null;
  readonly directory: string;
  readonly outcome: RepairOutcome;
  /** Record count and size after the repair; `null` if the copy was not read. */
  readonly records: bigint | null;
  readonly bytes: bigint | null;
  /** Records taken from other replicas or donors. */
  readonly taken: readonly Taken[];
  /** Number of log files written or removed (in a dry run, planned). */
  readonly changedFiles: number;
  readonly quarantine: string | null;
  /** An interrupted earlier repair of this copy, and how it is resolved. */
  readonly begun: InterruptedRepair | null;
  readonly error: Problem | null;
}

export interface RepairedSegment extends Omit<
  SegmentRebuild,
  'copies' | 'problems' | 'endBeforeCommit' | 'hasOverrun'
> {
  readonly segment: string;
  /** `null` without metadata. */
  readonly control: {
    readonly state: 'sealed' | 'active';
    readonly length: bigint | null;
    /** The lost offsets, which `length` includes. Absent if there are none. */
    readonly lost?: readonly LostStretch[];
  } | null;
  readonly copies: readonly RepairedCopy[];
  /** Groups that are beyond the end of this active segment after the repair. Absent if none are. */
  readonly consumerGroups?: readonly ConsumerGap[];
}

/** Totals that are available after every segment has been assessed and repaired. */
export interface RepairEnd extends Prediction {
  /** Segments in the metadata whose directory name cannot be derived. */
  readonly foreign: readonly string[];
  /** Nodes that need more repairs than are allowed without confirmation. */
  readonly overLimit: readonly NodeRepairCount[];
  /** The unproven records of all segments. */
  readonly unproven?: readonly SegmentUnproven[];
  /** The given nodes. Once their copies are in sync, they can start in any order. */
  readonly startOrder: readonly string[];
  readonly summary: Readonly<Record<RepairOutcome, number>>;
  /** Files that were partly or entirely unreadable. */
  readonly errors: readonly Problem[];
  /** Absent if no backup was made or reused. */
  readonly run?: UndoableRun;
}

export interface RepairResult extends RepairEnd {
  /** In segment ID order. */
  readonly segments: readonly RepairedSegment[];
}

export function emptyRepairSummary(): Record<RepairOutcome, number> {
  return countsOf(REPAIR_OUTCOMES);
}

/** Counts the copies that were rewritten, or would be in a dry run. */
export function countRepaired({ mended, healed, spliced, filled }: RepairEnd['summary']): number {
  return mended + healed + spliced + filled;
}

export function countCopies(summary: RepairEnd['summary']): number {
  return Object.values(summary).reduce((sum, copies) => sum + copies, 0);
}
