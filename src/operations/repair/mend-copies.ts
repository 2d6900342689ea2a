import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { NO_ENTRY } from '../../format/layout/markers.js';
import type { CopyMend } from '../../policy/model/repair-plan.js';
import { endBegunRepair, type BegunWork } from '../../engine/commit/begun-work.js';
import type { ChangeOptions } from '../../engine/commit/change-copy.js';
import { clearLeftOvers, isTraceOfWork } from '../../engine/commit/left-overs.js';
import { listEarly } from '../../engine/copies/copy-files.js';
import {
  mendTogether,
  type MendOptions,
  type MendOutcome,
} from '../../engine/rebuild/mend-together.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { RepairedCopy } from './repair-answer.js';
import type { BegunRepair, RepairTask, TaskCopy } from '../../engine/assess/repair-task.js';
import type { PlannedSegment } from './segment-answer.js';
import { isBadSector } from '../../engine/runtime/bad-sectors.js';

/**
 * Detects interrupted repairs. With `apply`, completes them first, so that each copy is assessed in
 * its repaired state.
 *
 * @param leftOvers collects problems with leftover files that belong to no known operation.
 */
export function* endBegun(
  disk: Disk,
  tasks: Iterable<RepairTask>,
  options: ChangeOptions & { readonly apply: boolean },
  leftOvers: Problem[],
): Generator<RepairTask, void> {
  const endWork = (segment: string, copy: TaskCopy): TaskCopy => {
    const { directory, logRoot, exists, skipped, obstacle, barred } = copy;
    if (!exists || skipped !== null || obstacle) return copy;
    if (copy.early?.entries.some(isTraceOfWork) === false) return copy;
    const problems: Problem[] = [];
    const begun = orProblem(directory, problems, () => {
      const place = { directory, logRoot, segment };
      const work = endBegunRepair(disk, place, { ...options, apply: options.apply && !barred });
      if (!barred) clearLeftOvers(disk, place, options, leftOvers);
      return work;
    });
    const [problem] = problems;
    if (!problem)
      return { ...copy, early: listEarly(disk, directory), begun: begun && tellBegun(begun) };
    const remainder: BegunRepair = { entry: null, outcome: 'dropped', reason: problem.message };
    return { ...copy, early: null, begun: remainder, barred: barred ?? problem };
  };
  for (const task of tasks) {
    yield { ...task, copies: task.copies.map((copy) => endWork(task.segment, copy)) };
  }
}

function tellBegun(work: BegunWork): BegunRepair {
  const { entry, outcome } = work;
  return {
    entry: entry === NO_ENTRY ? null : entry,
    outcome,
    reason: outcome === 'dropped' ? work.reason : null,
  };
}

/** Applies every repair plan. A failure on one copy does not stop the others. */
export async function* mendAll(
  disk: Disk,
  plans: readonly PlannedSegment[],
  options: ChangeOptions,
  { progress, onInterrupt }: MendListener,
): AsyncGenerator<PlannedSegment, void> {
  const bytes = sumOf(plans, ({ mends }) => totalBytes(mends));
  const onBytes = (doneBytes: number): void => progress?.advance(doneBytes);
  progress?.begin(bytes, 'bytes');
  try {
    for (const plan of plans) {
      yield await mendSegment(disk, plan, { ...options, onInterrupt, onBytes });
    }
  } finally {
    progress?.end();
  }
}

export interface MendListener {
  readonly onInterrupt: OnInterrupt;
  readonly progress?: Progress | undefined;
}

function totalBytes(mends: readonly (CopyMend | null)[]): number {
  const files = mends.flatMap((mend) => mend?.files ?? []);
  return sumOf(files, ({ bytes }) => bytes);
}

const REPLACED_BAD_SECTORS = 'a log file had bad sectors and was replaced; check the disk';

/** Repairs the copies of a segment together, because they may supply records to each other. */
async function mendSegment(
  disk: Disk,
  plan: PlannedSegment,
  options: MendOptions,
): Promise<PlannedSegment> {
  const { segment, mends } = plan;
  const dueMends = mends.flatMap((mend) => mend ?? []);
  const outcomes = (await mendTogether(disk, dueMends, options)).values();
  let { problems } = plan;
  const copies = segment.copies.map((copy, at) => {
    const outcome = mends[at] ? outcomes.next().value : undefined;
    if (outcome?.kind !== 'mended') return outcome ? afterwards(copy, outcome) : copy;
    // The files with bad sectors were replaced, so those errors become a note on the copy.
    const resolved = problems.filter(
      (problem) => isBadSector(problem) && dirname(problem.path) === copy.directory,
    );
    problems = problems.filter((problem) => !resolved.includes(problem));
    const reason =
      resolved.length > 0
        ? [copy.reason ?? [], REPLACED_BAD_SECTORS].flat().join('; ')
        : copy.reason;
    return afterwards({ ...copy, reason }, outcome);
  });
  return { ...plan, problems, segment: { ...segment, copies } };
}

function afterwards(copy: RepairedCopy, outcome: MendOutcome): RepairedCopy {
  if (outcome.kind === 'mended') return { ...copy, quarantine: outcome.quarantine };
  const { kind, problem } = outcome;
  return {
    ...copy,
    outcome: kind,
    records: null,
    bytes: null,
    taken: [],
    changedFiles: 0,
    reason: problem.message,
    error: problem,
  };
}
