import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { MetadataCheck } from '../../policy/metadata/check-metadata.js';
import { refusalText, isTrusted } from '../../policy/metadata/staleness.js';
import { EMPTY_SEGMENT_PLAN } from '../../engine/assess/segment-plan.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import { clusterFiles, metadataProblem } from '../../engine/cluster/cluster-files.js';
import type { NodeToRepair } from './plan-tasks.js';
import { planOf, type PlannedSegment } from './segment-result.js';
import { jobFor, repairJob } from './repair-job.js';
import { runEachInProcess } from '../../engine/runtime/jobs.js';
import { segmentTargetOf } from '../../policy/model/assessment-request.js';

export type MetadataGuard = (task: RepairTask, plan: PlannedSegment) => PlannedSegment;

interface GuardOptions {
  readonly segments: readonly string[];
  readonly trustMetadata?: readonly string[] | undefined;
}

/**
 * Returns a filter that cancels plans based on possibly stale metadata and reports the segments
 * that are left unrepaired.
 */
export function metadataGuard(
  disk: Disk,
  snapshot: Snapshot | null,
  nodes: readonly NodeToRepair[],
  { segments: selected, trustMetadata: trusted = [] }: GuardOptions,
  onLegalHold?: (topic: string) => void,
): MetadataGuard {
  if (!snapshot) return (_, plan) => reportOutOfSync(plan);
  const listings = new Map(
    nodes.flatMap(({ gate, listing }) => (listing ? [[gate.node, listing]] : [])),
  );
  const check = new MetadataCheck(snapshot, clusterFiles(disk, listings));
  return (task, plan) => {
    const { segment } = task;
    if (check.whyUnlisted(segment) !== null && !check.isLeftover(segment)) {
      return withheld(
        plan,
        `${segment} is not in the metadata and was not checked. Refresh the metadata with "malachi metadata"`,
      );
    }
    const entry = snapshot.byName.get(segment) ?? null;
    const skip = (reason: string): PlannedSegment => {
      const copies = task.copies.map((copy) => ({ ...copy, skipped: reason }));
      return planOf({ ...task, copies }, entry, { ok: true, value: EMPTY_SEGMENT_PLAN });
    };
    if (entry && check.isLeftover(segment)) return skip('all of its records were purged');
    const isIntact =
      plan.copyPlans.every((copyPlan) => copyPlan === null) &&
      plan.segment.copies.every(({ outcome }) => outcome === 'whole' || outcome === 'skipped');
    const agree = plan.segment.conflictRecords === 0n && task.prefer === null;
    const sizes = agree
      ? task.copies.flatMap(({ cachedListing }) => cachedListing?.bytes ?? [])
      : [];
    const doubt =
      isIntact || isTrusted(segment, trusted, snapshot) ? null : check.stalenessOf(segment, sizes);
    // Naming a segment and supplying its backup is an explicit request to restore it.
    const isRestore = task.donors.length > 0 && selected.includes(segment);
    if (doubt === null || (doubt === 'expired' && isRestore)) {
      if (entry?.legalHold && plan.copyPlans.some(Boolean)) onLegalHold?.(entry.topic);
      return plan;
    }
    const skipped = skip('the metadata may be stale');
    const problems = [...plan.problems, ...plan.segment.copies.flatMap(({ error }) => error ?? [])];
    return withheld({ ...skipped, problems }, refusalText(segment, doubt, snapshot));
  };
}

/** Without metadata, a truncated copy looks the same as an overrun on the other replicas. */
function reportOutOfSync(plan: PlannedSegment): PlannedSegment {
  const { segment, copies } = plan.segment;
  const counts = copies.flatMap(({ outcome, records }) =>
    outcome === 'skipped' ? 0n : (records ?? []),
  );
  const isReported = copies.some(
    ({ outcome }) => outcome === 'incomplete' || outcome === 'conflict',
  );
  if (isReported || new Set(counts).size < 2) return plan;
  return withProblem(
    plan,
    `${segment}: the copies have different lengths (${counts.join(', ')} records). Add --metadata to resync them`,
  );
}

/** The task as it would be without metadata, and without the options that discard records. */
export function withoutMetadata(task: RepairTask): RepairTask {
  const { segment, donors, remaking, out } = task;
  return {
    segment,
    ...segmentTargetOf(null, [], []),
    copies: task.copies.filter(({ exists }) => exists).map((copy) => ({ ...copy, skipped: null })),
    donors,
    prefer: null,
    remaking: { ...remaking, fillLost: false },
    out,
  };
}

/**
 * Plans a withheld segment again without metadata. The new plan is used if it discards nothing and
 * leaves every copy intact and of the same length, so that the metadata could not change it.
 */
export async function additiveRepair(
  disk: Disk,
  tasks: Iterable<RepairTask>,
  fallback: PlannedSegment,
): Promise<PlannedSegment> {
  const jobOf = (task: RepairTask) => jobFor(disk, task);
  for await (const [task, outcome] of runEachInProcess(disk, repairJob, tasks, jobOf)) {
    const plan = planOf(task, null, outcome);
    const { copies } = plan.segment;
    const isAdditive =
      copies.length === fallback.segment.copies.length &&
      copies.every(({ outcome, reason }) => ['whole', 'mended'].includes(outcome) && !reason) &&
      new Set(copies.map(({ records }) => records)).size === 1;
    // A doubt about a listed segment remains a finding if there is nothing to add.
    const isUseful = fallback.segment.control === null || plan.copyPlans.some(Boolean);
    if (isAdditive && isUseful) return plan;
  }
  return fallback;
}

function withheld(plan: PlannedSegment, message: string): PlannedSegment {
  return { ...withProblem(plan, message), isWithheld: true };
}

function withProblem(plan: PlannedSegment, message: string): PlannedSegment {
  return { ...plan, problems: [...plan.problems, metadataProblem(plan.segment.segment, message)] };
}
