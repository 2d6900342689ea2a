/* Settles selected copies in local log directories. Jobs read them; the calling thread changes one at a time. */
import type { Disk } from '../../disk/disk.js';
import type { Clearance } from '../../engine/commit/change-copy.js';
import { forecastObstacles } from '../../engine/commit/forecast.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import { clearTemporaryFiles } from '../../engine/commit/temporary-files.js';
import type { NodeAccess } from '../../engine/commit/write-session.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import type { CurrentRun } from '../../engine/quarantine/current-run.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import type { Job } from '../../engine/runtime/job-queue.js';
import { inProcessRunner, type JobRunner } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { totalBytes, withProgress, type Progress } from '../../engine/runtime/progress.js';
import type { CopyToSeal } from './plan-copy.js';
import { sealAsPlanned } from './seal-as-planned.js';
import { failedResult, type SealResult } from './seal-result.js';
import { settleJob, type SettleInput } from './settle-job.js';
import type { Blocker, WorkItem } from './settle-work.js';

export interface SealCopiesOptions {
  readonly apply: boolean;
  readonly dropRot: boolean;
  /** The quarantine for truncated data; `null` disables the backup. */
  readonly quarantine: string | null;
  /** The run to record in the quarantine. */
  readonly run?: CurrentRun | undefined;
  readonly assumeUnused: boolean;
}

export interface SealServices {
  readonly progress?: Progress | undefined;
  /** Runs the read jobs. Defaults to the calling thread. */
  readonly runner?: JobRunner;
}

export interface SealedCopies {
  /** One for each item, in order. */
  readonly results: readonly SealResult[];
  readonly errors: readonly Problem[];
}

/** A copy with a blocker is rejected without being read. */
interface LocatedCopy {
  readonly copy: CopyToSeal;
  /** `null` in a dry run. */
  readonly clearance: Clearance | null;
  readonly blocker: Blocker | null;
}

/** @param options with a resolved quarantine. */
export async function sealCopies(
  disk: Disk,
  accessByNode: ReadonlyMap<string, NodeAccess>,
  items: readonly WorkItem[],
  options: SealCopiesOptions,
  { progress, runner = inProcessRunner(disk, progress) }: SealServices,
): Promise<SealedCopies> {
  const copies = await locate(disk, accessByNode, items);
  const readable = copies.filter(({ blocker }) => !blocker);
  const jobs = readable.map(({ copy }) => jobOf(copy, options.dropRot));
  const results: SealResult[] = [];
  const forecast: SpaceNeed[] = [];
  await withProgress(progress, totalBytes(jobs), 'bytes', async () => {
    const outcomes = runner.run(settleJob, jobs);
    try {
      for (const { copy, clearance, blocker } of copies) {
        await yieldToEventLoop();
        const outcome = blocker ? null : (await outcomes.next()).value;
        const problem = blocker ?? (outcome?.ok === false ? outcome.problem : null);
        if (problem) results.push(failedResult(disk, copy, problem));
        else if (outcome?.ok)
          results.push(sealAsPlanned(disk, clearance, copy, outcome.value, options, forecast));
      }
    } finally {
      await outcomes.return();
    }
  });
  const roots = [...accessByNode.values()].map(({ realRoot }) => realRoot);
  const errors = options.apply ? [] : forecastObstacles(disk, roots, forecast);
  for (const { copy, clearance } of readable)
    clearTemporaryFiles(disk, clearance?.volume ?? null, copy, errors);
  return { results, errors };
}

/** Progress weight of a copy whose size is unknown. */
const UNMEASURED_BYTES = 0n;

function jobOf(copy: CopyToSeal, dropRot: boolean): Job<SettleInput> {
  const bytes = Number(copy.plannedBytes ?? UNMEASURED_BYTES);
  return { path: copy.directory, bytes, input: { copy, dropRot } };
}

/** Finds each copy's directory and the first reason not to settle the copy. */
async function locate(
  disk: Disk,
  accessByNode: ReadonlyMap<string, NodeAccess>,
  items: readonly WorkItem[],
): Promise<LocatedCopy[]> {
  const located = new Map<WorkItem, LocatedCopy>();
  for (const { node, realRoot: logRoot, accessError, volume } of accessByNode.values()) {
    const ownItems = items.filter(({ copy }) => copy.replica === node);
    if (ownItems.length === 0) continue;
    const listing = await RootListing.of(disk, logRoot, ANY_FORMAT);
    for (const item of ownItems) {
      const { copy } = item;
      const problem = listing.obstacleOf(copy.segment);
      // A duplicate copy is a refusal (exit 4), not an I/O failure (exit 3).
      const exitCode = problem?.code === 'EDUPLICATE' ? 4 : 3;
      located.set(item, {
        copy: { logRoot, directory: listing.directoryOf(copy.segment), ...copy },
        clearance: volume && 'permit' in item ? { volume, permit: item.permit } : null,
        blocker:
          accessError ??
          (problem && { ...problem, exitCode }) ??
          ('refusal' in item ? item.refusal : null),
      });
    }
  }
  return items.flatMap((item) => located.get(item) ?? []);
}
