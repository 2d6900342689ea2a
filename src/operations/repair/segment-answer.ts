import type { ListedSegment } from '../../control-plane/listed-segment.js';
import type { CopyMend } from '../../policy/model/repair-plan.js';
import type { Outcome } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import {
  NOTHING_JUDGED,
  type JudgedCopy,
  type JudgedSegment,
} from '../../engine/assess/judged-segment.js';
import type { RepairedCopy, RepairedSegment } from './repair-answer.js';
import type { RepairTask, TaskCopy } from '../../engine/assess/repair-task.js';

/** A segment's provisional result and the repair plans for its copies. */
export interface PlannedSegment {
  readonly segment: RepairedSegment;
  /** Parallel to `segment.copies`; `null` for a copy that is left unchanged. */
  readonly mends: readonly (CopyMend | null)[];
  readonly problems: readonly Problem[];
}

export function planOf(
  { segment, copies }: RepairTask,
  entry: ListedSegment | null,
  outcome: Outcome<JudgedSegment>,
): PlannedSegment {
  const result = outcome.ok ? outcome.value : NOTHING_JUDGED;
  const failure = outcome.ok ? null : outcome.problem;
  const answers = [
    ...result.copies.map((copy) =>
      answerOf(
        copy,
        copies.find(({ node }) => node === copy.replica),
      ),
    ),
    ...(failure ? copies.filter(({ skipped }) => skipped === null) : []).map((copy) =>
      problemAnswer(copy.node, copy.directory, failure),
    ),
    ...copies.flatMap((copy) => skippedAnswer(copy) ?? []),
  ];
  const { problems, ...findings } = result;
  const control = entry && {
    state: entry.state,
    length: entry.state === 'sealed' ? entry.length : null,
  };
  return {
    segment: { segment, control, ...findings, copies: answers.map(({ copy }) => copy) },
    mends: answers.map(({ mend }) => mend),
    problems,
  };
}

interface Answer {
  readonly copy: RepairedCopy;
  readonly mend: CopyMend | null;
}

const UNREAD = {
  records: null,
  bytes: null,
  taken: [],
  changedFiles: 0,
  quarantine: null,
  begun: null,
};

function answerOf(
  { replica, directory, judgement, problem }: JudgedCopy,
  task: TaskCopy | undefined,
): Answer {
  if (!judgement) return problemAnswer(replica, directory, problem);
  const { mend, ...judged } = judgement;
  const begun = task?.begun ?? null;
  // A write restriction, such as a running node, only matters if the copy needs a change.
  if (task?.barred && (mend || begun)) return problemAnswer(replica, directory, task.barred);
  const changedFiles = mend
    ? mend.files.filter(({ kept }) => !kept).length + mend.removes.length
    : 0;
  const basis = { replica, directory, ...judged, changedFiles, begun, error: null };
  // Report a resumed repair as if this run had performed all of it.
  const isFinished = begun?.outcome === 'finished' && judged.outcome === 'whole';
  const copy: RepairedCopy = isFinished
    ? { ...basis, outcome: 'mended', quarantine: begun.entry }
    : { ...basis, quarantine: null };
  return { copy, mend };
}

function problemAnswer(replica: string | null, directory: string, problem: Problem | null): Answer {
  const outcome = problem?.exitCode === 4 ? 'refused' : 'failed';
  const reason = problem?.message ?? null;
  const copy: RepairedCopy = { replica, directory, outcome, ...UNREAD, reason, error: problem };
  return { copy, mend: null };
}

function skippedAnswer({ node, directory, skipped }: TaskCopy): Answer | null {
  if (skipped === null) return null;
  const head = { replica: node, directory, outcome: 'skipped' } as const;
  return { copy: { ...head, ...UNREAD, reason: skipped, error: null }, mend: null };
}
