import type { CopyRepair } from '../../policy/repair/plan-repair.js';
import type { Problem } from '../runtime/problem.js';
import type { SpanFindings } from '../../policy/repair/span-findings.js';

/** One copy, and what was found of it. */
export interface JudgedCopy {
  readonly replica: string | null;
  readonly directory: string;
  readonly judgement: CopyRepair | null;
  /** Why it was not judged. */
  readonly problem: Problem | null;
}

export interface JudgedSegment extends SpanFindings {
  /** Nodes of its replica set whose copies are not at hand, and may have what no other has. */
  readonly absent: readonly string[];
  /** The offsets that its copies should hold, taken together; `null` where there is nothing to tell them by. */
  readonly startOffset: bigint | null;
  readonly endOffset: bigint | null;
  readonly copies: readonly JudgedCopy[];
  readonly problems: readonly Problem[];
}

/** Of a segment of which no copy is to be judged. */
export const NOTHING_JUDGED: JudgedSegment = {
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
