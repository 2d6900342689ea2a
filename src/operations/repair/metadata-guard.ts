import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { MetadataCheck } from '../../policy/metadata/check-metadata.js';
import { refusalText, isTrusted } from '../../policy/metadata/staleness.js';
import { NOTHING_TO_REBUILD } from '../../engine/assess/segment-rebuild.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import { clusterFiles, metadataProblem } from '../../engine/cluster/cluster-files.js';
import type { NodeToRepair } from './plan-tasks.js';
import { pendingSegmentOf, type PendingSegment } from './segment-result.js';
import { jobFor, repairJob } from './repair-job.js';
import { runEachInProcess } from '../../engine/runtime/jobs.js';
import { segmentTargetOf } from '../../policy/model/assessment-request.js';

export type MetadataGuard = (task: RepairTask, pending: PendingSegment) => PendingSegment;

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
  if (!snapshot) return (_, pending) => reportOutOfSync(pending);
  const listings = new Map(
    nodes.flatMap(({ access, listing }) => (listing ? [[access.node, listing]] : [])),
  );
  const check = new MetadataCheck(snapshot, clusterFiles(disk, listings));
  return (task, pending) => {
    const { segment } = task;
    if (check.whyUnlisted(segment) !== null && !check.isLeftover(segment)) {
      return withheld(
        pending,
        `${segment} is not in the metadata and was not checked. Refresh the metadata with "malachi metadata"`,
      );
    }
    const entry = snapshot.byName.get(segment) ?? null;
    const skip = (reason: string): PendingSegment => {
      const copies = task.copies.map((copy) => ({ ...copy, skipped: reason }));
      return pendingSegmentOf({ ...task, copies }, entry, { ok: true, value: NOTHING_TO_REBUILD });
    };
    if (entry && check.isLeftover(segment)) return skip('all of its records were purged');
    const isIntact =
      pending.rebuilds.every((rebuild) => rebuild === null) &&
      pending.segment.copies.every(({ outcome }) => outcome === 'whole' || outcome === 'skipped');
    const agree = pending.segment.conflictRecords === 0n && task.prefer === null;
    const sizes = agree
      ? task.copies.flatMap(({ cachedListing }) => cachedListing?.bytes ?? [])
      : [];
    const doubt =
      isIntact || isTrusted(segment, trusted, snapshot) ? null : check.stalenessOf(segment, sizes);
    // Naming a segment and supplying its backup is an explicit request to restore it.
    const isRestore = task.donors.length > 0 && selected.includes(segment);
    if (doubt === null || (doubt === 'expired' && isRestore)) {
      if (entry?.legalHold && pending.rebuilds.some(Boolean)) onLegalHold?.(entry.topic);
      return pending;
    }
    const skipped = skip('the metadata may be stale');
    const problems = [
      ...pending.problems,
      ...pending.segment.copies.flatMap(({ error }) => error ?? []),
    ];
    return withheld({ ...skipped, problems }, refusalText(segment, doubt, snapshot));
  };
}

/** Without metadata, a truncated copy looks the same as an overrun on the other replicas. */
function reportOutOfSync(pending: PendingSegment): PendingSegment {
  const { segment, copies } = pending.segment;
  const counts = copies.flatMap(({ outcome, records }) =>
    outcome === 'skipped' ? 0n : (records ?? []),
  );
  const isReported = copies.some(
    ({ outcome }) => outcome === 'incomplete' || outcome === 'conflict',
  );
  if (isReported || new Set(counts).size < 2) return pending;
  return withProblem(
    pending,
    `${segment}: the copies have different lengths (${counts.join(', ')} records). Add --metadata to resync them`,
  );
}

/** The task as it would be without metadata, and without the options that discard records. */
export function withoutMetadata(task: RepairTask): RepairTask {
  const { segment, donors, reconstruction, out } = task;
  return {
    segment,
    ...segmentTargetOf(null, [], []),
    copies: task.copies.filter(({ exists }) => exists).map((copy) => ({ ...copy, skipped: null })),
    donors,
    prefer: null,
    reconstruction: { ...reconstruction, fillLost: false },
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
  fallback: PendingSegment,
): Promise<PendingSegment> {
  const jobOf = (task: RepairTask) => jobFor(disk, task);
  for await (const [task, outcome] of runEachInProcess(disk, repairJob, tasks, jobOf)) {
    const pending = pendingSegmentOf(task, null, outcome);
    const { copies } = pending.segment;
    const isAdditive =
      copies.length === fallback.segment.copies.length &&
      copies.every(({ outcome, reason }) => ['whole', 'mended'].includes(outcome) && !reason) &&
      new Set(copies.map(({ records }) => records)).size === 1;
    // A doubt about a listed segment remains a finding if there is nothing to add.
    const isUseful = fallback.segment.control === null || pending.rebuilds.some(Boolean);
    if (isAdditive && isUseful) return pending;
  }
  return fallback;
}

function withheld(pending: PendingSegment, message: string): PendingSegment {
  return { ...withProblem(pending, message), isWithheld: true };
}

function withProblem(pending: PendingSegment, message: string): PendingSegment {
  return {
    ...pending,
    problems: [...pending.problems, metadataProblem(pending.segment.segment, message)],
  };
}
