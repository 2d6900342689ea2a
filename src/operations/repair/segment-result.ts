import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { CopyRebuild } from '../../policy/segment/model/rebuild.js';
import type { Outcome } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import {
  NOTHING_TO_REBUILD,
  type AssessedCopy,
  type SegmentRebuild,
} from '../../engine/repair/segment-rebuild.js';
import { liveSegmentOf, type LiveSegment } from './live-segments.js';
import type { RepairedCopy, RepairedSegment } from './repair-result.js';
import type { RepairTask, TaskCopy } from '../../engine/repair/repair-task.js';
import type { Permit } from '../../policy/metadata/authorize.js';

/** A segment's provisional result and the repair plans for its copies. */
export interface PendingSegment {
  readonly segment: RepairedSegment;
  /** Parallel to `segment.copies`; `null` for a copy that is left unchanged. */
  readonly rebuilds: readonly (CopyRebuild | null)[];
  readonly problems: readonly Problem[];
  /** Absent until the plans are authorized. Without it, they cannot be applied. */
  readonly permit?: Permit;
  /** The segment is skipped because its metadata is missing or may be stale. */
  readonly isWithheld?: true;
  /** Set for an active segment whose primary is running. */
  readonly live?: LiveSegment | undefined;
  /** See `Assessment.endBeforeCommit`. */
  readonly endBeforeCommit?: bigint | undefined;
  /** See `SegmentRebuild.hasOverrun`. */
  readonly hasOverrun?: boolean | undefined;
}

export function pendingSegmentOf(
  task: RepairTask,
  entry: ListedSegment | null,
  outcome: Outcome<SegmentRebuild>,
): PendingSegment {
  const { segment, copies } = task;
  const result = outcome.ok ? outcome.value : NOTHING_TO_REBUILD;
  const failure = outcome.ok ? null : outcome.problem;
  const pendingCopies = [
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
  const { problems, endBeforeCommit, hasOverrun, ...findings } = result;
  const control = entry && {
    state: entry.state,
    length: entry.state === 'sealed' ? entry.length : null,
    ...(entry.state === 'sealed' && entry.lost && { lost: entry.lost }),
  };
  return {
    segment: {
      segment,
      control,
      ...findings,
      copies: pendingCopies.map(({ copy }) => withCompletedRepair(copy, copies)),
    },
    rebuilds: pendingCopies.map(({ rebuild }) => rebuild),
    problems,
    live: liveSegmentOf(task, result.copies),
    endBeforeCommit,
    hasOverrun,
  };
}

/** An interrupted repair is completed before the assessment, so a copy that is then skipped or fails has changed too. */
function withCompletedRepair(copy: RepairedCopy, tasks: readonly TaskCopy[]): RepairedCopy {
  const task = tasks.find(({ directory }) => directory === copy.directory);
  return task?.begun?.outcome === 'finished' && !task.writeError
    ? { ...copy, begun: task.begun }
    : copy;
}

/** Cancels the plans for which `refusalOf` returns a problem. */
export function withRefusals(
  pending: PendingSegment,
  refusalOf: (rebuild: CopyRebuild) => Problem | null,
): PendingSegment {
  const copies = pending.segment.copies.map((copy, at): PendingCopy => {
    const rebuild = pending.rebuilds[at] ?? null;
    const refusal = rebuild && refusalOf(rebuild);
    if (!refusal) return { copy, rebuild };
    const refused = failedCopy(copy.replica, copy.directory, refusal).copy;
    return { copy: { ...refused, begun: copy.begun }, rebuild: null };
  });
  const segment = { ...pending.segment, copies: copies.map(({ copy }) => copy) };
  return { ...pending, segment, rebuilds: copies.map(({ rebuild }) => rebuild) };
}

interface PendingCopy {
  readonly copy: RepairedCopy;
  readonly rebuild: CopyRebuild | null;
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
  { replica, directory, assessment, problem }: AssessedCopy,
  task: TaskCopy | undefined,
): PendingCopy {
  if (!assessment) return failedCopy(replica, directory, problem);
  const { rebuild, ...assessed } = assessment;
  const begun = task?.begun ?? null;
  // A write restriction, such as a running node, only matters if the copy needs a change.
  if (task?.writeError && (rebuild || begun))
    return failedCopy(replica, directory, task.writeError);
  const changedFiles = rebuild
    ? rebuild.files.filter(({ kept }) => !kept).length + rebuild.removes.length
    : 0;
  const basis = { replica, directory, ...assessed, changedFiles, begun, error: null };
  // Report a resumed repair as if this run had performed all of it.
  const isFinished = begun?.outcome === 'finished' && assessed.outcome === 'whole';
  const copy: RepairedCopy = isFinished
    ? { ...basis, outcome: 'mended', quarantine: begun.entry }
    : { ...basis, quarantine: null };
  return { copy, rebuild };
}

function failedCopy(
  replica: string | null,
  directory: string,
  problem: Problem | null,
): PendingCopy {
  const outcome = problem?.exitCode === 4 ? 'refused' : 'failed';
  const reason = problem?.message ?? null;
  const copy: RepairedCopy = { replica, directory, outcome, ...UNREAD, reason, error: problem };
  return { copy, rebuild: null };
}

function skippedCopy({ node, directory, skipped }: TaskCopy): PendingCopy | null {
  if (skipped === null) return null;
  const head = { replica: node, directory, outcome: 'skipped' } as const;
  return { copy: { ...head, ...UNREAD, reason: skipped, error: null }, rebuild: null };
}
