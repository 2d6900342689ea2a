import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { CopyRepairPlan } from '../../policy/model/repair-plan.js';
import type { Outcome } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import {
  EMPTY_SEGMENT_PLAN,
  type CopyWithPlan,
  type SegmentRepairPlan,
} from '../../engine/assess/segment-plan.js';
import type { RepairedCopy, RepairedSegment } from './repair-result.js';
import type { RepairTask, TaskCopy } from '../../engine/assess/repair-task.js';

/** A segment's provisional result and the repair plans for its copies. */
export interface PlannedSegment {
  readonly segment: RepairedSegment;
  /** Parallel to `segment.copies`; `null` for a copy that is left unchanged. */
  readonly copyPlans: readonly (CopyRepairPlan | null)[];
  readonly problems: readonly Problem[];
  /** The segment is skipped because its metadata is missing or may be stale. */
  readonly isWithheld?: true;
  /** See `Assessment.endBeforeCommit`. */
  readonly endBeforeCommit?: bigint | undefined;
}

export function planOf(
  { segment, copies }: RepairTask,
  entry: ListedSegment | null,
  outcome: Outcome<SegmentRepairPlan>,
): PlannedSegment {
  const result = outcome.ok ? outcome.value : EMPTY_SEGMENT_PLAN;
  const failure = outcome.ok ? null : outcome.problem;
  const plannedCopies = [
    ...result.copies.map((copy) =>
      assessedCopy(
        copy,
        copies.find(({ node }) => node === copy.replica),
      ),
    ),
    ...(failure ? copies.filter(({ skipped }) => skipped === null) : []).map((copy) =>
      failedCopy(copy.node, copy.directory, failure),
    ),
    ...copies.flatMap((copy) => skippedCopy(copy) ?? []),
  ];
  const { problems, endBeforeCommit, ...findings } = result;
  const control = entry && {
    state: entry.state,
    length: entry.state === 'sealed' ? entry.length : null,
  };
  return {
    segment: { segment, control, ...findings, copies: plannedCopies.map(({ copy }) => copy) },
    copyPlans: plannedCopies.map(({ plan }) => plan),
    problems,
    endBeforeCommit,
  };
}

interface PlannedCopy {
  readonly copy: RepairedCopy;
  readonly plan: CopyRepairPlan | null;
}

const UNREAD = {
  records: null,
  bytes: null,
  taken: [],
  changedFiles: 0,
  quarantine: null,
  begun: null,
};

function assessedCopy(
  { replica, directory, judgement, problem }: CopyWithPlan,
  task: TaskCopy | undefined,
): PlannedCopy {
  if (!judgement) return failedCopy(replica, directory, problem);
  const { plan, ...assessed } = judgement;
  const begun = task?.begun ?? null;
  // A write restriction, such as a running node, only matters if the copy needs a change.
  if (task?.writeError && (plan || begun)) return failedCopy(replica, directory, task.writeError);
  const changedFiles = plan
    ? plan.files.filter(({ kept }) => !kept).length + plan.removes.length
    : 0;
  const basis = { replica, directory, ...assessed, changedFiles, begun, error: null };
  // Report a resumed repair as if this run had performed all of it.
  const isFinished = begun?.outcome === 'finished' && assessed.outcome === 'whole';
  const copy: RepairedCopy = isFinished
    ? { ...basis, outcome: 'mended', quarantine: begun.entry }
    : { ...basis, quarantine: null };
  return { copy, plan };
}

function failedCopy(
  replica: string | null,
  directory: string,
  problem: Problem | null,
): PlannedCopy {
  const outcome = problem?.exitCode === 4 ? 'refused' : 'failed';
  const reason = problem?.message ?? null;
  const copy: RepairedCopy = { replica, directory, outcome, ...UNREAD, reason, error: problem };
  return { copy, plan: null };
}

function skippedCopy({ node, directory, skipped }: TaskCopy): PlannedCopy | null {
  if (skipped === null) return null;
  const head = { replica: node, directory, outcome: 'skipped' } as const;
  return { copy: { ...head, ...UNREAD, reason: skipped, error: null }, plan: null };
}
