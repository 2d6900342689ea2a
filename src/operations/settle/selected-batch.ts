/* The result of selecting a batch for `settle`, either now (select-new-batch.ts) or from a file (select-saved-batch.ts). */
import type { Measurement } from '../../engine/overruns/measure-copies.js';
import type { OverrunPlanResult } from '../../engine/overruns/plan-overrun.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { SavedSeal } from '../../policy/metadata/authorize.js';
import type { BatchFindings } from '../../policy/metadata/batch-findings.js';
import type { BatchReading } from '../../policy/overruns/batch-alarms.js';
import type { CopyName } from '../../policy/overruns/orphaned-fence.js';
import type { UnreachedSegment } from '../../policy/overruns/seal-standing.js';
import type { PendingCopy } from '../../policy/overruns/select-copies.js';
import type { SkipCounts, SkippedCopy } from '../../policy/overruns/skipped-copies.js';
import type { UnresolvedCopy } from '../../policy/overruns/unresolved-copies.js';

export interface SelectedBatch
  extends
    Pick<Measurement, 'state' | 'listings' | 'supplied'>,
    Partial<Pick<Measurement, 'inventoried'>> {
  readonly source: BatchSource;
  readonly copies: readonly SelectedCopy[];
  readonly counts: BatchCounts;
  readonly sizeFindings: SizeFindings;
  /** What shows whether running nodes have disturbed the reading. Each list is empty with a saved batch. */
  readonly reading: Pick<BatchReading, 'running' | 'peers' | 'overruns' | 'unreached'>;
  /** Errors that prevented copies from being planned. */
  readonly errors: readonly Problem[];
}

/** A new batch is reviewed against the volumes. A saved batch has the findings of its review by `plan-overrun`. */
export type BatchSource =
  | { readonly kind: 'new'; readonly measurement: Measurement; readonly plan: OverrunPlanResult }
  | {
      readonly kind: 'saved';
      readonly findings: BatchFindings;
      readonly unreached: readonly UnreachedSegment[];
    };

export interface SelectedCopy {
  readonly copy: PendingCopy;
  readonly saved?: SavedSeal;
  /** The peers that were not given, and whose records the saved batch has not read. */
  readonly unreadNodes?: readonly string[];
  /** The refusal that a saved batch has recorded. The evidence for it may be on other hosts. */
  readonly refusal?: Blocker;
}

/** A reason to reject a copy without reading it. */
export type Blocker = Omit<Problem, 'path'>;

/** The nodes whose copies can be selected, and whether each passed the access checks. */
export type AccessByNode = ReadonlyMap<string, boolean>;

export interface BatchCounts {
  /** Cursor for the next batch; `null` if this batch is empty. */
  readonly nextAfter: string | null;
  /** The batch reaches the end of the list. */
  readonly isLast: boolean;
  /** Number of copies left for later batches. */
  readonly remaining: number;
  /** Number of copies compared with their seal; `null` with a saved plan. */
  readonly measured: number | null;
  /** Number of segments skipped because a replica's node was not given. */
  readonly waiting: number;
}

/** What the sizes show about the copies that this run does not change. */
export interface SizeFindings {
  /** Counts of short copies and of fences without a recorded seal. */
  readonly shortCopies: number;
  readonly orphanedFences: number;
  /** Copies that were confirmed before this run, and keep bytes after their seal. Absent if there are none. */
  readonly confirmedCopies?: number;
  /** The copies and segments that were not compared with a seal. Empty with a saved plan. */
  readonly skipped: readonly SkippedCopy[];
  readonly skippedByReason: SkipCounts;
  /** Overrun copies on the given nodes that no batch covers. */
  readonly skippedOverruns: number;
  /** The copies on serving peers that exceed the seal only by blank space. They are no remaining work. Absent if there are none. */
  readonly blankTails?: readonly CopyName[];
  /** The short copies, orphaned fences and skipped overruns. Absent if there are none. */
  readonly unresolvedCopies?: readonly UnresolvedCopy[];
  /** Per-node counts of a saved plan's copies on nodes that were not given. */
  readonly elsewhere: readonly CopiesOfNode[];
}

export interface CopiesOfNode {
  readonly replica: string;
  readonly copies: number;
}
