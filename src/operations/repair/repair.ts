/*
 * `malachi repair` locks the log directories, completes interrupted repairs and assesses each
 * segment in a job. A dry run streams the resulting plans. With `--apply`, all segments are planned
 * first, so that the per-node repair limit is checked before any new repair is written.
 */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import {
  nodesPastLimit,
  countsAgainstLimit,
  RepairCounter,
} from '../../policy/segment/repair/repair-limit.js';
import type { ChangeOptions } from '../../engine/commit/change-copy.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import { readClusterState, type ClusterState } from '../../engine/cluster/cluster-state.js';
import { observeNodes } from '../../engine/cluster/running-nodes.js';
import { nodesThatAre } from '../../policy/nodes/rejoin/situation.js';
import { hasDeclaredHoles } from '../../engine/inventory/take-inventory.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import {
  orProblem,
  uniqueProblems,
  toProblem,
  type Problem,
} from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { collectStream, type AnswerStream } from '../../engine/runtime/stream.js';
import { DonorArchives } from '../../engine/donors/donor-archives.js';
import { splitDonors, type SplitDonors } from '../../engine/donors/run-donors.js';
import {
  resumeInterruptedRepairs,
  type ResumeGate,
  type ResumeOptions,
  applyRepairs,
  spaceToRepair,
  lockedVolumesOf,
  type LockedVolumes,
} from './apply-repairs.js';
import { checkNodeNames } from './check-node-names.js';
import { guardRepair, additiveRepair, withoutMetadata, hiddenRepairs } from './metadata-guard.js';
import { withoutLagRefusals } from './live-segments.js';
import { chooseNames, planTasks, type NodeToRepair, type TaskInputs } from './plan-tasks.js';
import { repairScope, type RepairScope } from './put-back-scope.js';
import {
  emptyRepairSummary,
  type RepairResult,
  type RepairedSegment,
  type RepairEnd,
} from './repair-result.js';
import { jobFor, repairJob } from './repair-job.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';
import { pendingSegmentOf, withRefusals, type PendingSegment } from './segment-result.js';
import {
  WriteSession,
  type NodeAccess,
  type SessionListener,
} from '../../engine/commit/write-session.js';
import { number } from '../../basics/counting.js';
import { groupName } from '../../policy/segment/findings/consumer-groups.js';
import { gapsAfter } from '../../policy/metadata/consumer-gaps.js';
import {
  MAX_PADDING_RECORDS,
  isWithinPaddingLimit,
  type ConsumerGap,
} from '../../policy/segment/model/consumer-gap.js';
import type { CopyRebuild } from '../../policy/segment/model/rebuild.js';
import {
  unprovenOf,
  withoutSample,
  type SegmentUnproven,
} from '../../policy/segment/model/unproven.js';
import { withRaftDirectories, newerMetadataProblems } from '../../engine/raft/raft-sources.js';
import { clusterFiles } from '../../engine/cluster/cluster-files.js';
import { evidenceOf, type SealEvidence } from '../../policy/metadata/authorize.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import type { ClusterFiles } from '../../policy/metadata/cluster-files.js';
import {
  changedDirectories,
  forecastObstacles,
  forecastRefusal,
} from '../../engine/commit/forecast.js';
import { checkAgainstMetadata, checkRequest, type RepairRequest } from './repair-request.js';
import { taskDonors } from './task-donors.js';
import { writeOut } from './write-out.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';
import { refillGuard } from './unmounted-nodes.js';

/** Callbacks and services supplied by the caller. */
export interface RepairListener extends SessionListener {
  /** Called before a topic under legal hold is changed. */
  readonly legalHold?: (topic: string) => void;
  readonly onInterrupt: OnInterrupt;
  readonly progress?: Progress | undefined;
  readonly runner: JobRunner;
  /** Lets several runs share extracted archives. The caller closes it. */
  readonly archives?: DonorArchives;
  /** Receives remarks about the donors and options. */
  readonly note?: (text: string) => void;
}

/**
 * Rebuilds the corrupt or incomplete copies of each segment from the intact records of all its
 * copies. Without `apply` or `out`, changes nothing and retains no segment after yielding it.
 *
 * @throws InvalidInputError for invalid input.
 * @throws RefusedError if the quarantine is inside a log directory, or if a node exceeds the repair
 *   limit (`ETOOMANY`).
 */
export async function* repairStream(
  disk: Disk,
  given: RepairRequest,
  listener: RepairListener,
): AnswerStream<RepairedSegment, RepairEnd> {
  const donors = await splitDonors(disk, given.donors);
  const request = { ...given, ...repairScope(donors, given.segments) };
  const { nodes, apply, out, assumeStopped, ignoreFormat, preview } = request;
  checkRequest(disk, request);
  const roots = nodes.map(({ root }) => root);
  const quarantine = quarantineOf(disk, request, roots);
  const changes = apply && out === null;
  const session = new WriteSession(disk, { assumeStopped, ignoreFormat }, listener);
  const archives = listener.archives ?? new DonorArchives(disk, listener.onInterrupt);
  try {
    const mode = { apply: changes, usesNames: request.metadata.length > 0 };
    const accessByNode = session.acquire(withRaftDirectories(disk, nodes, request.metadata), mode);
    const state = readClusterState(disk, request, nodes);
    const { snapshot } = state;
    checkAgainstMetadata(request, snapshot, listener.note);
    const volumes = lockedVolumesOf(accessByNode.values());
    const list = () => listNodes(disk, accessByNode.values(), request, listener.progress);
    const listedNodes = await list();
    const evidence = evidenceOf(state, filesOf(disk, listedNodes), request.trustMetadata);
    const runningNodes = runningAmong(disk, accessByNode.values(), snapshot);
    const inputs = withScope({ ...given, nodes: listedNodes, snapshot, runningNodes }, donors);
    const bySegment = await taskDonors(disk, inputs, { ...listener, archives });
    const changeOptions = { quarantine, run: request.run };
    const resumeOptions = { ...changeOptions, apply, preview, legalHold: listener.legalHold };
    const leftOvers: Problem[] = [];
    const resumed = resumer(disk, { volumes, evidence }, request, resumeOptions, leftOvers);
    const needs = new RepairCounter(emptyRoots(disk, nodes));
    const review = reviewer(disk, evidence, request, listener, resumed);
    const tasks = resumed(planTasks(disk, inputs, bySegment));
    const pendingStream = planSegments(disk, tasks, snapshot, review, needs, listener.runner);
    const isWritten = changes || out !== null;
    const results = isWritten
      ? executeRepairs(disk, volumes, request, pendingStream, needs, changeOptions, listener)
      : pendingStream;
    const summary = emptyRepairSummary();
    const unproven: SegmentUnproven[] = [];
    const errors = [...initialProblems(state, inputs), ...checkNodeNames(disk, request, inputs)];
    const forecast: SpaceNeed[] = [];
    for await (const pending of results) {
      const { segment, problems } = pending;
      if (!isWritten) forecast.push(...forecastSegment(disk, pending, changeOptions, errors));
      for (const { outcome } of segment.copies) summary[outcome]++;
      errors.push(...problems);
      unproven.push(...unprovenOf(segment).map(withoutSample));
      yield segment;
    }
    // A dry run with changes already has a finding.
    if (changes || summary.mended === 0)
      errors.push(...(await hiddenRepairs(disk, state, inputs, list)));
    if (!isWritten) errors.push(...forecastObstacles(disk, roots, forecast));
    return {
      foreign: snapshot?.foreign.map(({ label }) => label) ?? [],
      overLimit: out === null ? nodesPastLimit(needs.nodes, request.maxMend) : [],
      unproven,
      startOrder: request.nodes.map(({ node }) => node),
      ...forecastRefusal(disk, changedDirectories(forecast), request, accessByNode.values()),
      summary,
      errors: uniqueProblems([...inputs.problems, ...errors, ...leftOvers]),
      ...request.run?.result(),
    };
  } finally {
    if (!listener.archives) archives.close();
    session.close();
  }
}

/** The problems that are known before any segment is read. */
function initialProblems({ raft }: ClusterState, { nodes }: TaskInputs): Problem[] {
  return [...newerMetadataProblems(raft), ...nodes.flatMap((node) => node.listing?.problems ?? [])];
}

/** Narrows a put-back to the segments that a given node has, or should have. */
function withScope<T extends TaskInputs>(inputs: T, donors: SplitDonors): T & RepairScope {
  const known = new Set(donors.entries.length > 0 ? chooseNames({ ...inputs, segments: [] }) : []);
  return { ...inputs, ...repairScope(donors, inputs.segments, (segment) => known.has(segment)) };
}

/** Returns a function that completes the interrupted repairs among its tasks. A repair to `--out` changes no copy. */
function resumer(
  disk: Disk,
  gate: ResumeGate,
  { out }: RepairRequest,
  options: ResumeOptions,
  leftOvers: Problem[],
): (tasks: Iterable<RepairTask>) => Iterable<RepairTask> {
  return (tasks) =>
    out === null ? resumeInterruptedRepairs(disk, gate, tasks, options, leftOvers) : tasks;
}

/** Lists the space that a segment's repair needs, with an entry for every copy that would change. */
function forecastSegment(
  disk: Disk,
  { segment, rebuilds }: PendingSegment,
  options: ChangeOptions,
  errors: Problem[],
): SpaceNeed[] {
  // Removing the intent marker of an interrupted repair changes the copy, but needs no space.
  const interrupted = segment.copies.filter(({ begun }) => begun !== null);
  const markers = interrupted.map(({ directory }) => ({ path: directory, bytes: 0 }));
  return [...spaceToRepair(disk, rebuilds, options, errors), ...markers];
}

function quarantineOf(disk: Disk, { quarantine }: RepairRequest, roots: string[]): string | null {
  return quarantine === null ? null : resolveNewQuarantine(disk, quarantine, roots);
}

/** Without metadata, no primary is known, so the result would decide nothing. */
function runningAmong(
  disk: Disk,
  nodes: Iterable<NodeAccess>,
  snapshot: Snapshot | null,
): string[] {
  if (!snapshot?.segments.some(({ state }) => state === 'active')) return [];
  // A volume is locked only if its node is not seen running.
  const unlocked = [...nodes].filter(({ volume }) => volume === null);
  return nodesThatAre('running', observeNodes(disk, unlocked));
}

async function listNodes(
  disk: Disk,
  nodes: Iterable<NodeAccess>,
  request: RepairRequest,
  progress: Progress | undefined,
): Promise<NodeToRepair[]> {
  const listed: NodeToRepair[] = [];
  for (const access of nodes) {
    const listing = access.readable
      ? await RootListing.of(disk, access.realRoot, request, progress)
      : null;
    listed.push({ access, listing });
  }
  return listed;
}

function filesOf(disk: Disk, nodes: readonly NodeToRepair[]): ClusterFiles {
  const listings = nodes.flatMap(({ access, listing }) =>
    listing ? [[access.node, listing] as const] : [],
  );
  return clusterFiles(disk, new Map(listings));
}

/** Uses the listings that the task already has. A copy without one may have holes. */
function mayHaveHoles(disk: Disk, { copies }: RepairTask): boolean {
  return copies.some(({ directory, exists, cachedListing }) => {
    if (!cachedListing) return exists;
    const files = listCopyFiles(disk, directory, cachedListing.entries);
    return orProblem(directory, [], () => hasDeclaredHoles(disk, files)) !== false;
  });
}

function reviewer(
  disk: Disk,
  evidence: SealEvidence,
  { segments, isMetadataImplicit, apply, preview, warn, without }: RepairRequest,
  { legalHold }: RepairListener,
  resumed: (tasks: Iterable<RepairTask>) => Iterable<RepairTask>,
): Review {
  const guardWith = (facts: SealEvidence) => (task: RepairTask, pending: PendingSegment) =>
    guardRepair(facts, task, pending, {
      segments,
      mayHaveHoles: () => mayHaveHoles(disk, task),
      legalHold,
      warn,
    });
  const unconfirmed = ({ directory, files }: CopyRebuild): Problem | null => {
    const refusal = preview?.review(
      apply,
      directory,
      files.map(({ name, bytes }) => [name, bytes]),
    );
    return refusal ? toProblem(directory, refusal) : null;
  };
  const refuseRefill = refillGuard(evidence, without);
  return async (task, pending) => {
    let guarded = guardWith(evidence)(task, pending);
    if (guarded.isWithheld && isMetadataImplicit) {
      const guard = guardWith(evidenceOf({ snapshot: null, own: evidence.own }, evidence.files));
      guarded = await additiveRepair(disk, resumed([withoutMetadata(task)]), guarded, guard);
    }
    if (!task.out) guarded = withRefusals(guarded, refuseRefill);
    return preview ? withRefusals(guarded, unconfirmed) : guarded;
  };
}

/** Collects `repairStream` into a single result. */
export async function repair(
  disk: Disk,
  request: RepairRequest,
  listener: RepairListener,
): Promise<RepairResult> {
  const [segments, end] = await collectStream(repairStream(disk, request, listener));
  return { segments, ...end };
}

/** Replaces a plan that the metadata does not justify. */
type Review = (task: RepairTask, pending: PendingSegment) => Promise<PendingSegment>;

async function* planSegments(
  disk: Disk,
  tasks: Iterable<RepairTask>,
  snapshot: Snapshot | null,
  review: Review,
  needs: RepairCounter,
  runner: JobRunner,
): AsyncGenerator<PendingSegment, void> {
  const jobOf = (task: RepairTask) => jobFor(disk, task);
  for await (const [task, outcome] of runEach(runner, repairJob, tasks, jobOf)) {
    const entry = snapshot?.byName.get(task.segment) ?? null;
    const pending = withConsumerGaps(
      await review(task, pendingSegmentOf(task, entry, outcome)),
      task,
      snapshot,
    );
    for (const [at, { replica, outcome }] of pending.segment.copies.entries()) {
      if (replica === null || outcome === 'skipped') continue;
      needs.add(replica, countsAgainstLimit(pending.rebuilds[at], task.activeFrom !== null));
    }
    yield pending;
  }
}

/** Waits for all plans, then applies them in place or writes them to `out`. */
async function* executeRepairs(
  disk: Disk,
  volumes: LockedVolumes,
  { nodes, out, yes, maxMend }: RepairRequest,
  pendingStream: AsyncIterable<PendingSegment>,
  needs: RepairCounter,
  changeOptions: ChangeOptions,
  listener: RepairListener,
): AsyncGenerator<PendingSegment, void> {
  const pendingSegments: PendingSegment[] = [];
  for await (const pending of pendingStream) pendingSegments.push(pending);
  if (out === null) {
    if (!yes) refuseTooMany(nodesPastLimit(needs.nodes, maxMend));
    const applied = applyRepairs(disk, volumes, pendingSegments, changeOptions, listener);
    for await (const result of applied) {
      const { segment, live } = result;
      yield live ? { ...result, segment: withoutLagRefusals(disk, segment, live) } : result;
    }
    return;
  }
  const roots = nodes.map(({ root }) => root);
  await writeOut(disk, out, roots, pendingSegments, listener);
  yield* pendingSegments;
}

function refuseTooMany(nodes: ReturnType<typeof nodesPastLimit>): void {
  const [first] = nodes;
  if (!first) return;
  const { node, mends: repairs, segments } = first;
  throw new RefusedError(
    'ETOOMANY',
    `refused: ${repairs} of ${segments} copies on ${node} would be repaired. Check that the right volume is mounted. ` +
      'To proceed, add --yes or raise the limit with --max-mend N',
  );
}

/** Reports the groups that are still beyond the end of an active segment after its repair. */
function withConsumerGaps(
  pending: PendingSegment,
  { segment, activeFrom, reconstruction }: RepairTask,
  snapshot: Snapshot | null,
): PendingSegment {
  const { endBeforeCommit } = pending;
  const end = endBeforeCommit ?? pending.segment.endOffset;
  if (end === null || activeFrom === null || !snapshot) return pending;
  const consumerGroups = gapsAfter(segment, end, snapshot).filter(
    (gap) => endBeforeCommit !== undefined || !provesRecords(gap),
  );
  if (consumerGroups.length === 0) return pending;
  const refusals = consumerGroups
    .filter(provesRecords)
    .filter((gap) => reconstruction.fillLost === true && !isWithinPaddingLimit(gap))
    .map((gap) => toProblem(segment, paddingRefusal(gap)));
  return {
    ...pending,
    segment: { ...pending.segment, consumerGroups },
    problems: [...pending.problems, ...refusals],
  };
}

function paddingRefusal(gap: ConsumerGap): RefusedError {
  const { segment, committed, end } = gap;
  return new RefusedError(
    'EPADDING',
    `${segment}: refused to pad up to offset ${committed} for ${groupName(gap)}: the limit is ${number(MAX_PADDING_RECORDS)} placeholders. ` +
      `Stop the group's consumers, and commit offset ${end} for the group once the nodes are running`,
  );
}
