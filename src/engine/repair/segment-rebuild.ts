import type { CopyRepair } from '../../policy/segment/repair/plan-repair.js';
import type { Problem } from '../runtime/problem.js';
import type { SpanFindings } from '../../policy/segment/repair/span-findings.js';

export interface AssessedCopy {
  readonly replica: string | null;
  readonly directory: string;
  readonly assessment: CopyRepair | null;
  /** Why the copy was not assessed. */
  readonly problem: Problem | null;
}

export interface SegmentRebuild extends SpanFindings {
  /** Replicas whose copies are unavailable. They may have records that exist nowhere else. */
  readonly absent: readonly string[];
  /** The offset range that the copies should cover; `null` if unknown. */
  readonly startOffset: bigint | null;
  readonly endOffset: bigint | null;
  /** See `Assessment.endBeforeCommit`. */
  readonly endBeforeCommit?: bigint | undefined;
  /** Some node has an intact record beyond the seal. */
  readonly hasOverrun?: boolean;
  readonly copies: readonly AssessedCopy[];
  readonly problems: readonly Problem[];
}

/** The result when every copy of the segment is skipped. */
export const NOTHING_TO_REBUILD: SegmentRebuild = {
  absent: [],
  startOffset: null,
  endOffset: null,
  missing: [],
  conflicts: [],
  conflictRecords: 0n,
  healed: [],
  spliced: [],
  filled: [],
  filledRecords: 0n,
  copies: [],
  problems: [],
};
