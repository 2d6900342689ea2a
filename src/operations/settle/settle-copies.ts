/* Settles selected copies in local log directories. Jobs read them; the calling thread changes one at a time. */
import type { Disk } from '../../disk/disk.js';
import type { Clearance } from '../../engine/commit/change-copy.js';
import {
  forecastObstacles,
  forecastRefusal,
  type Prediction,
} from '../../engine/commit/forecast.js';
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
import type { Permit } from '../../policy/metadata/authorize.js';
import { truncatesAtSeal } from '../../policy/overruns/seal-decision.js';
import type { PendingCopy } from '../../policy/overruns/select-copies.js';
import { failedResult, type CopyResult } from './copy-result.js';
import type { CopyToSettle } from './plan-copy.js';
import type { Blocker } from './selected-batch.js';
import { settleAsPlanned } from './settle-as-planned.js';
import { planCopyJob, type PlanCopyInput } from './plan-copy-job.js';

/** One copy of a batch with its verdict. Plain data, so that a host can receive it. */
export type WorkItem = { readonly copy: PendingCopy } & (
  | {
      readonly permit: Permit;
      /** Applies only if the full read shows that settling would truncate the copy at its seal. */
      readonly ifTruncated: Blocker | null;
    }
  | { readonly refusal: Blocker }
);

export interface SettleCopiesOptions {
  readonly apply: boolean;
  readonly dropRot: boolean;
  /** The quarantine for truncated data; `null` disables the backup. */
  readonly quarantine: string | null;
  /** The run to record in the quarantine. */
  readonly run?: CurrentRun | undefined;
  readonly assumeStopped: boolean;
}

export interface SettleServices {
  readonly progress?: Progress | undefined;
  /** Runs the read jobs. Defaults to the calling thread. */
  readonly runner?: JobRunner;
}

export interface SettledCopies extends Prediction {
  /** One for each item, in order. */
  readonly results: readonly CopyResult[];
  readonly errors: readonly Problem[];
}

interface LocatedCopy {
  readonly copy: CopyToSettle;
  /** The lock and the permit; `null` in a dry run, and without either of them. */
  readonly clearance: Clearance | null;
  /** A copy with a blocker is rejected without being read. */
  readonly blocker: Blocker | null;
  readonly ifTruncated: Blocker | null;
}

/**
 * Runs `planCopy` and then `settleAsPlanned` on each copy. A failure affects only its own copy.
 *
 * @param options with a resolved quarantine.
 */
export async function settleCopies(
  disk: Disk,
  accessByNode: ReadonlyMap<string, NodeAccess>,
  items: readonly WorkItem[],
  options: SettleCopiesOptions,
  { progress, runner = inProcessRunner(disk, progress) }: SettleServices,
): Promise<SettledCopies> {
  const copies = await locateCopies(disk, accessByNode, items);
  const unblocked = copies.filter(({ blocker }) => !blocker);
  const jobs = unblocked.map(({ copy }) => jobOf(copy, options.dropRot));

  const results: CopyResult[] = [];
  const forecast: SpaceNeed[] = [];
  await withProgress(progress, totalBytes(jobs), 'bytes', async () => {
    // The plans arrive in the order of the jobs, so the next one is that of the next unblocked copy.
    const plans = runner.run(planCopyJob, jobs);
    try {
      for (const { copy, clearance, blocker, ifTruncated } of copies) {
        await yieldToEventLoop();
        if (blocker) {
          results.push(failedResult(disk, copy, blocker));
          continue;
        }

        const { value: plan } = await plans.next();
        if (!plan) throw new RangeError(`internal error: ${copy.directory} was not read`);
        if (!plan.ok) {
          results.push(failedResult(disk, copy, plan.problem));
          continue;
        }

        if (ifTruncated && truncatesAtSeal(plan.value.decision)) {
          results.push(failedResult(disk, copy, ifTruncated));
          continue;
        }

        const result = settleAsPlanned(disk, clearance, copy, plan.value, options, forecast);
        results.push(result);
      }
    } finally {
      await plans.return();
    }
  });

  // A dry run reports what would stop `--apply`, such as a full or read-only volume.
  const roots = [...accessByNode.values()].map(({ realRoot }) => realRoot);
  const errors = options.apply ? [] : forecastObstacles(disk, roots, forecast);

  // A killed run can leave temporary files, even in a copy that needs no more changes.
  for (const { copy, clearance } of unblocked) {
    clearTemporaryFiles(disk, clearance?.volume ?? null, copy, errors);
  }

  const directories = unblocked.map(({ copy }) => copy.directory);
  return { results, errors, ...forecastRefusal(disk, directories, options, accessByNode.values()) };
}

/** Progress weight of a copy whose size is unknown. */
const UNMEASURED_BYTES = 0n;

function jobOf(copy: CopyToSettle, dropRot: boolean): Job<PlanCopyInput> {
  const bytes = Number(copy.plannedBytes ?? UNMEASURED_BYTES);
  return { path: copy.directory, bytes, input: { copy, dropRot } };
}

/** Finds the directory of each copy, with one listing per node. Keeps the order of the items. */
async function locateCopies(
  disk: Disk,
  accessByNode: ReadonlyMap<string, NodeAccess>,
  items: readonly WorkItem[],
): Promise<LocatedCopy[]> {
  const located = new Map<WorkItem, LocatedCopy>();
  for (const access of accessByNode.values()) {
    const ownItems = items.filter(({ copy }) => copy.replica === access.node);
    if (ownItems.length === 0) continue;

    const { realRoot: logRoot, volume } = access;
    const listing = await RootListing.of(disk, logRoot, ANY_FORMAT);
    for (const item of ownItems) {
      const blocker = firstBlocker(access, listing, item);
      const copy = { logRoot, directory: listing.directoryOf(item.copy.segment), ...item.copy };
      const clearance = volume && 'permit' in item ? { volume, permit: item.permit } : null;
      const ifTruncated = 'permit' in item ? item.ifTruncated : null;
      located.set(item, { copy, clearance, blocker, ifTruncated });
    }
  }
  return items.flatMap((item) => located.get(item) ?? []);
}

/** Looks for a reason not to read the copy: in its node, then in its directory, then in its seal. */
function firstBlocker(access: NodeAccess, listing: RootListing, item: WorkItem): Blocker | null {
  if (access.accessError) return access.accessError;

  // A duplicate copy is a refusal (exit 4), not an I/O failure (exit 3).
  const obstacle = listing.obstacleOf(item.copy.segment);
  if (obstacle) return { ...obstacle, exitCode: obstacle.code === 'EDUPLICATE' ? 4 : 3 };

  return 'refusal' in item ? item.refusal : null;
}
