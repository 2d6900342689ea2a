/* Applies the verdicts of `authorize` to the planned repairs. */
import { confirmedLossText } from '../../control-plane/lost-safeguards.js';
import { larger } from '../../basics/bigints.js';
import type { Disk } from '../../disk/disk.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';
import { NOTHING_TO_REBUILD } from '../../engine/repair/segment-rebuild.js';
import { metadataProblem, hiddenFindingProblems } from '../../engine/cluster/cluster-files.js';
import { runEachInProcess } from '../../engine/runtime/jobs.js';
import type { Problem } from '../../engine/runtime/problem.js';
import {
  authorize,
  type Refusal,
  type SealEvidence,
  type KnownState,
} from '../../policy/metadata/authorize.js';
import { ownEntryOf } from '../../policy/metadata/contradictions.js';
import { differingSegments } from '../../policy/metadata/hidden-findings.js';
import { refuseTruncation } from '../../policy/metadata/protected-overruns.js';
import {
  adviceFromOwnState,
  adviceToUpdate,
  type RefusalAdvice,
} from '../../policy/metadata/remedies.js';
import { refusalText } from '../../policy/metadata/remedy-text.js';
import { segmentTargetOf } from '../../policy/segment/model/assessment-request.js';
import { exceededAmong } from './exceeded-copies.js';
import { chooseNames, tasksOf, type TaskInputs } from './plan-tasks.js';
import { jobFor, repairJob } from './repair-job.js';
import { pendingSegmentOf, type PendingSegment } from './segment-result.js';

export interface GuardOptions {
  /** The segments that the operator has selected. */
  readonly segments: readonly string[];
  /** `false` saves `authorize` listing the copies again. */
  readonly mayHaveHoles: () => boolean;
  readonly legalHold?: ((topic: string) => void) | undefined;
  readonly warn?: ((text: string) => void) | undefined;
}

/** Gives a segment's plans their permit, or cancels them and reports the segment as unrepaired. */
export function guardRepair(
  evidence: SealEvidence,
  task: RepairTask,
  pending: PendingSegment,
  { segments: selected, mayHaveHoles, legalHold, warn }: GuardOptions,
): PendingSegment {
  const { snapshot, own, check, expiry } = evidence;
  const { segment } = task;
  const entry = snapshot?.byName.get(segment) ?? null;
  const skip = (reason: string): PendingSegment => {
    const copies = task.copies.map((copy) => ({ ...copy, skipped: reason }));
    return pendingSegmentOf({ ...task, copies }, entry, { ok: true, value: NOTHING_TO_REBUILD });
  };
  const unlisted = check?.classify(segment);
  if (unlisted && unlisted !== 'leftover') {
    const finding = `${segment} is not in the metadata and was not checked`;
    // Trusting the metadata cannot add a segment to it.
    const advice = ownEntryOf(segment, own)
      ? adviceFromOwnState(segment, finding, evidence)
      : adviceToUpdate(segment, finding, evidence, { isOutdated: true });
    return withheld(pending, refusalText(advice, snapshot), advice);
  }
  if (entry && unlisted) return skip('all of its records were purged');
  const { copies, conflictRecords } = pending.segment;
  const hasChanges = pending.rebuilds.some(Boolean);
  const reported = snapshot ? pending : reportOutOfSync(pending);
  if (!hasChanges && !needsRepair(pending)) return reported;
  const agree = conflictRecords === 0n && task.prefer === null;
  const counts = copies.flatMap(({ records }) => records ?? []);
  // Naming a segment and supplying its backup is an explicit request to restore it.
  const isRestore = task.donors.length > 0 && selected.includes(segment);
  const verdict = authorize(evidence, {
    segment,
    endOfCopies: entry && counts.length > 0 ? entry.startOffset + counts.reduce(larger) : null,
    agreeingSizes: agree
      ? task.copies.flatMap(({ cachedListing }) => cachedListing?.bytes ?? [])
      : [],
    isRepair: true,
    ignores: [
      ...(isRestore ? ['expired' as const] : []),
      ...(mayHaveHoles() ? [] : ['lost_offsets' as const]),
    ],
  });
  const problems = [...pending.problems, ...copies.flatMap(({ error }) => error ?? [])];
  if (verdict.kind === 'refused') {
    return withheld(
      { ...skip('the metadata may be stale'), problems },
      verdict.message,
      verdict.advice,
    );
  }
  // This sign is too weak to refuse a backup. It only prevents placeholders.
  const isOverruled = task.donors.length > 0 || evidence.trusted.includes(segment);
  if (!isOverruled && expiry.of(segment) === 'outdated') {
    const finding = `${segment} is on no node, and may have expired: the metadata is outdated`;
    // The segment can be lost although the metadata is old, so the override stays available.
    const advice = adviceToUpdate(segment, finding, evidence, { isOutdated: false });
    return withheld(skip('the metadata may be stale'), refusalText(advice, snapshot), advice);
  }

  const protection = protectOverruns(evidence, task, pending, problems.length > 0, warn);
  if (protection) {
    // It is not withheld, because a second attempt without metadata would spread the records beyond the seal.
    const skipped = { ...skip('a majority may exceed the seal'), problems };
    return withProblem(skipped, protection.message, protection.advice);
  }

  if (verdict.legalHold !== null && hasChanges) legalHold?.(verdict.legalHold);
  return { ...reported, permit: verdict.permit };
}

/**
 * Returns why the segment's copies must not be rewritten, or `null`. A repair leaves an overrun to `settle`,
 * unless it rewrites that copy anyway.
 */
function protectOverruns(
  evidence: SealEvidence,
  task: RepairTask,
  { rebuilds, hasOverrun }: PendingSegment,
  hasReadErrors: boolean,
  warn: GuardOptions['warn'],
): Refusal | null {
  // Only an intact overrun or a read error can protect a copy, so the usual repair reads nothing again.
  if (!hasOverrun && !hasReadErrors) return null;

  const { segment } = task;
  const rewritten = rebuilds.flatMap((rebuild) => (rebuild?.exists ? rebuild.node : []));
  // With `--out`, the original keeps its records, so the repair need not wait for the other replicas.
  const exceeded = exceededAmong(evidence, task, rewritten, task.out ? [] : task.absent);
  if (!exceeded) return null;

  const refusal = refuseTruncation(evidence, { segment }, exceeded, rewritten);
  if (!refusal) warn?.(confirmedLossText(segment, exceeded.evidence === 'records'));
  return refusal;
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
    `${segment}: the copies have different lengths (${counts.join(', ')} records, including any that a repair restores). Add --metadata to resync them`,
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
  guard: (task: RepairTask, pending: PendingSegment) => PendingSegment,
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
    if (isAdditive && isUseful) return guard(task, pending);
  }
  return fallback;
}

/**
 * Previews the repair by the nodes' Raft state, where that differs from the supplied metadata, and
 * reports the segments that would still need one.
 */
export async function hiddenRepairs(
  disk: Disk,
  state: KnownState,
  inputs: TaskInputs,
  listAgain: () => Promise<TaskInputs['nodes']>,
): Promise<Problem[]> {
  const differing = new Set(differingSegments(state, inputs.segments));
  if (state.own.kind === 'absent' || differing.size === 0) return [];
  const own = { ...inputs, nodes: await listAgain(), snapshot: state.own.snapshot, segments: [] };
  const names = chooseNames(own).filter((name) => differing.has(name));
  const hidden: string[] = [];
  const jobOf = (task: RepairTask) => jobFor(disk, task);
  for await (const [task, result] of runEachInProcess(
    disk,
    repairJob,
    tasksOf(disk, names, own, new Map()),
    jobOf,
  ))
    if (needsRepair(pendingSegmentOf(task, null, result))) hidden.push(task.segment);
  return hiddenFindingProblems(hidden, state);
}

function needsRepair({ segment }: PendingSegment): boolean {
  return segment.copies.some(({ outcome }) => outcome !== 'whole' && outcome !== 'skipped');
}

function withheld(
  pending: PendingSegment,
  message: string,
  advice?: RefusalAdvice,
): PendingSegment {
  return { ...withProblem(pending, message, advice), isWithheld: true };
}

function withProblem(
  pending: PendingSegment,
  message: string,
  advice?: RefusalAdvice,
): PendingSegment {
  return {
    ...pending,
    problems: [...pending.problems, metadataProblem(pending.segment.segment, message, advice)],
  };
}
