import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import type { InterruptedRepair, RepairTask, TaskCopy } from '../../engine/repair/repair-task.js';
import { refusalOf } from '../../engine/cluster/cluster-files.js';
import type { ChangeOptions, Clearance } from '../../engine/commit/change-copy.js';
import { entryInMarker } from '../../engine/commit/intent-markers.js';
import {
  resumeInterruptedRepair,
  type InterruptedChange,
} from '../../engine/commit/interrupted-change.js';
import type { Previewed } from '../../engine/commit/preview.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import { clearTemporaryFiles, isFromInterruptedRun } from '../../engine/commit/temporary-files.js';
import type { LockedVolume, NodeAccess } from '../../engine/commit/write-session.js';
import { prefetchListing } from '../../engine/copies/copy-files.js';
import { spaceToRebuild } from '../../engine/repair/prepare.js';
import {
  rebuildCopies,
  type RebuildOptions,
  type RebuildOutcome,
} from '../../engine/repair/rebuild-copies.js';
import { isBadSector } from '../../engine/runtime/bad-sectors.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { NO_ENTRY } from '../../format/layout/markers.js';
import { authorize, type SealEvidence, type Permit } from '../../policy/metadata/authorize.js';
import { refuseTruncation } from '../../policy/metadata/protected-overruns.js';
import type { CopyRebuild } from '../../policy/segment/model/rebuild.js';
import { exceededAmong } from './exceeded-copies.js';
import type { RepairedCopy } from './repair-result.js';
import type { PendingSegment } from './segment-result.js';

const REPLACED_BAD_SECTORS = 'a log file had bad sectors and was replaced; check the disk';

/** The volumes that the run may change, by their real log directory. Empty in a dry run. */
export type LockedVolumes = ReadonlyMap<string, LockedVolume>;

export function lockedVolumesOf(nodes: Iterable<NodeAccess>): LockedVolumes {
  return new Map([...nodes].flatMap(({ volume }) => (volume ? [[volume.root, volume]] : [])));
}

export interface ResumeGate {
  readonly volumes: LockedVolumes;
  readonly evidence: SealEvidence;
}

export interface ResumeOptions extends ChangeOptions, Previewed {
  readonly apply: boolean;
  readonly legalHold?: ((topic: string) => void) | undefined;
}

/**
 * Detects interrupted repairs. On a locked volume, completes them first, so that each copy is assessed in
 * its repaired state.
 *
 * @param leftOvers collects problems with leftover files that belong to no known operation.
 */
export function* resumeInterruptedRepairs(
  disk: Disk,
  { volumes, evidence }: ResumeGate,
  tasks: Iterable<RepairTask>,
  options: ResumeOptions,
  leftOvers: Problem[],
): Generator<RepairTask, void> {
  const permitToResume = (task: RepairTask, { node, directory }: TaskCopy): Permit => {
    const { segment } = task;
    // These doubts concern the choice of records, and the new files are already written.
    const verdict = authorize(evidence, {
      segment,
      copiesRecords: true,
      ignores: ['rolled', 'expired'],
    });
    if (verdict.kind === 'refused') throw refusalOf(verdict);

    const exceeded = exceededAmong(evidence, task, [node]);
    const refusal = refuseTruncation(evidence, { segment }, exceeded, [node]);
    if (refusal) throw refusalOf(refusal);

    options.preview?.require(options.apply, directory);
    if (verdict.legalHold !== null) options.legalHold?.(verdict.legalHold);
    return verdict.permit;
  };
  const resumeCopy = (task: RepairTask, copy: TaskCopy): TaskCopy => {
    const { segment } = task;
    const { directory, logRoot, exists, skipped, readError, writeError } = copy;
    if (!exists || skipped !== null || readError) return copy;
    if (copy.cachedListing?.entries.some(isFromInterruptedRun) === false) return copy;
    const problems: Problem[] = [];
    const interrupted = orProblem(directory, problems, () => {
      const place = { directory, logRoot, segment };
      const volume = writeError ? null : (volumes.get(logRoot) ?? null);
      const permit =
        entryInMarker(disk, directory, 'repair') === null ? null : permitToResume(task, copy);
      const work = resumeInterruptedRepair(
        disk,
        volume && permit && { volume, permit },
        place,
        options,
      );
      if (!writeError) clearTemporaryFiles(disk, volume, place, leftOvers);
      return work;
    });
    const [problem] = problems;
    if (!problem)
      return {
        ...copy,
        cachedListing: prefetchListing(disk, directory),
        begun: interrupted && describeInterruptedRepair(interrupted),
      };
    const remainder: InterruptedRepair = {
      entry: null,
      outcome: 'dropped',
      reason: problem.message,
    };
    return { ...copy, cachedListing: null, begun: remainder, writeError: writeError ?? problem };
  };
  for (const task of tasks) {
    yield { ...task, copies: task.copies.map((copy) => resumeCopy(task, copy)) };
  }
}

function describeInterruptedRepair(work: InterruptedChange): InterruptedRepair {
  const entry = work.entry === NO_ENTRY ? null : work.entry;
  if (work.action === 'resume') return { entry, outcome: 'finished', reason: null };
  return { entry, outcome: 'dropped', reason: work.reason };
}

/** Applies every repair plan. A failure on one copy does not stop the others. */
export async function* applyRepairs(
  disk: Disk,
  volumes: LockedVolumes,
  pendingSegments: readonly PendingSegment[],
  options: ChangeOptions,
  { progress, onInterrupt }: ApplyListener,
): AsyncGenerator<PendingSegment, void> {
  const bytes = sumOf(pendingSegments, ({ rebuilds }) => totalBytes(rebuilds));
  const onBytes = (doneBytes: number): void => progress?.advance(doneBytes);
  progress?.begin(bytes, 'bytes');
  try {
    for (const pending of pendingSegments) {
      yield await applySegmentRepairs(disk, volumes, pending, { ...options, onInterrupt, onBytes });
    }
  } finally {
    progress?.end();
  }
}

export interface ApplyListener {
  readonly onInterrupt: OnInterrupt;
  readonly progress?: Progress | undefined;
}

function totalBytes(rebuilds: readonly (CopyRebuild | null)[]): number {
  const files = rebuilds.flatMap((rebuild) => rebuild?.files ?? []);
  return sumOf(files, ({ bytes }) => bytes);
}

/** The copies of a segment are all prepared before any of them releases space. */
export function spaceToRepair(
  disk: Disk,
  rebuilds: PendingSegment['rebuilds'],
  options: ChangeOptions,
  problems: Problem[],
): SpaceNeed[] {
  const needsOf = (rebuild: CopyRebuild): SpaceNeed[] =>
    orProblem(rebuild.directory, problems, () => spaceToRebuild(disk, rebuild, options)) ?? [];
  const needs = rebuilds.flatMap((rebuild) => (rebuild ? needsOf(rebuild) : []));
  return needs.sort((a, b) => Math.sign(b.bytes) - Math.sign(a.bytes));
}

/** Repairs the copies of a segment together, because they may supply records to each other. */
async function applySegmentRepairs(
  disk: Disk,
  volumes: LockedVolumes,
  pending: PendingSegment,
  options: RebuildOptions,
): Promise<PendingSegment> {
  const { segment, rebuilds, permit } = pending;
  const pendingRebuilds = rebuilds.flatMap((rebuild) => rebuild ?? []);
  const clearanceOf = ({ logRoot, directory }: CopyRebuild): Clearance => {
    const volume = volumes.get(logRoot);
    if (!volume || !permit)
      throw new RangeError(`${directory} has a plan, but no lock or no permit`);
    return { volume, permit };
  };
  const outcomes = (await rebuildCopies(disk, clearanceOf, pendingRebuilds, options)).values();
  let { problems } = pending;
  const copies = segment.copies.map((copy, at) => {
    const outcome = rebuilds[at] ? outcomes.next().value : undefined;
    if (outcome?.kind !== 'mended') return outcome ? withOutcome(copy, outcome) : copy;
    // The files with bad sectors were replaced, so those errors become a note on the copy.
    const resolved = problems.filter(
      (problem) => isBadSector(problem) && dirname(problem.path) === copy.directory,
    );
    problems = problems.filter((problem) => !resolved.includes(problem));
    const reason =
      resolved.length > 0
        ? [copy.reason ?? [], REPLACED_BAD_SECTORS].flat().join('; ')
        : copy.reason;
    return withOutcome({ ...copy, reason }, outcome);
  });
  return { ...pending, problems, segment: { ...segment, copies } };
}

function withOutcome(copy: RepairedCopy, outcome: RebuildOutcome): RepairedCopy {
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
