import { countsOf } from '../../basics/lists.js';
import type { ExitCode } from '../../errors.js';
import type { CopyReason } from '../../policy/assess/copy-reason.js';
import type { Taken } from '../../policy/repair/layout.js';
import type { NodeNeeds } from '../../policy/repair/mend-limit.js';
import type { CopyRepair } from '../../policy/repair/plan-repair.js';
import type { JudgedSegment } from '../../engine/assess/judged-segment.js';
import type { Problem } from '../../engine/runtime/problem.js';
import type { BegunRepair } from '../../engine/assess/repair-task.js';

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
  /** The node; `null` for a new copy in a log root of its own. */
  readonly replica: string | null;
  readonly directory: string;
  readonly outcome: RepairOutcome;
  /** Records that it holds, or will hold once it is mended, and their bytes; `null` if it was not read. */
  readonly records: bigint | null;
  readonly bytes: bigint | null;
  /** Records that come, or would come, from another than the copy itself. */
  readonly taken: readonly Taken[];
  /** Log files that are, or would be, written or removed. */
  readonly changedFiles: number;
  readonly quarantine: string | null;
  /** A repair of it that was cut short, and what becomes, or would become, of that. */
  readonly begun: BegunRepair | null;
  readonly error: Problem | null;
}

export interface RepairedSegment extends Omit<JudgedSegment, 'copies' | 'problems'> {
  readonly segment: string;
  /** `null` without metadata. */
  readonly control: {
    readonly state: 'sealed' | 'active';
    readonly length: bigint | null;
  } | null;
  readonly copies: readonly RepairedCopy[];
}

/** What is known once every segment was judged, and what is to be written is written. */
export interface RepairEnd {
  /** Segments of the metadata whose directories cannot be named. */
  readonly foreign: readonly string[];
  /** Nodes on which more is to be mended than may be without a question. */
  readonly overLimit: readonly NodeNeeds[];
  /** The given nodes. Once their copies are level, any order of starting them is as good. */
  readonly startOrder: readonly string[];
  readonly summary: Readonly<Record<RepairOutcome, number>>;
  /** Files that could not be read, or were read around a place that could not. */
  readonly errors: readonly Problem[];
}

export interface RepairAnswer extends RepairEnd {
  /** In the order of their ids. */
  readonly segments: readonly RepairedSegment[];
}

export function emptySummary(): Record<RepairOutcome, number> {
  return countsOf(REPAIR_OUTCOMES);
}

/** Copies that are, or would be, written anew. */
export function mendsIn({ mended, healed, spliced, filled }: RepairEnd['summary']): number {
  return mended + healed + spliced + filled;
}

export function copiesIn(summary: RepairEnd['summary']): number {
  return Object.values(summary).reduce((sum, copies) => sum + copies, 0);
}

const CODE_OF: Readonly<Record<RepairOutcome, ExitCode>> = {
  whole: 0,
  mended: 0,
  healed: 0,
  spliced: 0,
  filled: 0,
  short: 1,
  incomplete: 1,
  conflict: 1,
  unsettled: 1,
  skipped: 0,
  refused: 4,
  failed: 3,
  stale: 4,
};

/** The exit codes that a segment's copies ask for. */
export function exitCodesOf(segment: RepairedSegment): ExitCode[] {
  const codes = segment.copies.map(({ outcome, error }) => error?.exitCode ?? CODE_OF[outcome]);
  return isLevel(segment) ? codes : [...codes, 1];
}

/** Whether the copies of a log that goes on end alike: those that were mended on their own may not. */
function isLevel({ control, absent, copies }: RepairedSegment): boolean {
  if (control?.state !== 'active' || absent.length === 0) return true;
  return new Set(copies.flatMap(({ records }) => records ?? [])).size < 2;
}
