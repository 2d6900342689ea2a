/*
 * `malachi repair` locks the log directories, completes interrupted repairs and assesses each
 * segment in a job. A dry run streams the resulting plans. With `--apply`, all segments are planned
 * first, so that the per-node repair limit is checked before any new repair is written.
 */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, RefusedError } from '../../errors.js';
import {
  nodesPastLimit,
  countsAgainstLimit,
  RepairCounter,
} from '../../policy/repair/repair-limit.js';
import type { ReconstructionOptions } from '../../policy/model/reconstructed-record.js';
import type { ChangeOptions } from '../../engine/commit/change-copy.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import { readMetadataWithPositions } from '../../engine/raft/raft-positions.js';
import { checkNodeRoots, type NodeRoot } from '../../engine/cluster/nodes.js';
import { refuseMisnamed } from '../../engine/cluster/segment-targets.js';
import { clusterInputAt, requireOneCluster } from '../../engine/cluster/one-cluster.js';
import type { CurrentRun } from '../../engine/quarantine/current-run.js';
import { resolveQuarantine } from '../../engine/quarantine/quarantine-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import { uniqueProblems, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { collectStream, type AnswerStream } from '../../engine/runtime/stream.js';
import { DonorArchives } from '../../engine/donors/donor-archives.js';
import { checkDonorFormat, isPartOfDonor } from '../../engine/donors/load-donors.js';
import { resumeInterruptedRepairs, applyRepairs } from './apply-repairs.js';
import { withConsumerGaps } from './consumer-gaps.js';
import { metadataGuard, additiveRepair, withoutMetadata } from './metadata-guard.js';
import { planTasks, type DonorsBySegment, type NodeToRepair } from './plan-tasks.js';
import {
  emptySummary,
  type RepairResult,
  type RepairedSegment,
  type RepairEnd,
} from './repair-result.js';
import { jobFor, repairJob } from './repair-job.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import { pendingSegmentOf, type PendingSegment } from './segment-result.js';
import { taskDonors } from './task-donors.js';
import { writeOut } from './write-out.js';
import { WriteSession, type SessionListener } from '../../engine/commit/write-session.js';

export interface RepairRequest {
  readonly nodes: readonly NodeRoot[];
  /** Paths of metadata files. */
  readonly metadata: readonly string[];
  /** The operator did not ask for this metadata, so it must not prevent adding records. */
  readonly isMetadataImplicit?: boolean;
  /** Segment names; empty selects all segments. */
  readonly segments: readonly string[];
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata?: readonly string[] | undefined;
  readonly donors: readonly string[];
  /** Donors that the caller has already loaded, in addition to `donors`. */
  readonly donorsBySegment?: DonorsBySegment | undefined;
  readonly prefer: string | null;
  /** Unavailable nodes. The repair proceeds without their replicas. */
  readonly without: readonly string[];
  /** Shard in which to create a missing copy if the node has no other segment of the topic. */
  readonly shard?: bigint | null;
  /** Reconstruction methods allowed for records that are corrupt on every replica. */
  readonly reconstruction: ReconstructionOptions;
  /** Maximum number of copies to repair per node; `null` for the default. */
  readonly maxMend: number | null;
  readonly apply: boolean;
  /** Unresolved path of the quarantine for replaced data; `null` disables the backup. */
  readonly quarantine: string | null;
  /** The run to record in the quarantine. */
  readonly run?: CurrentRun | undefined;
  /** Write the repaired copies to this new log directory instead of repairing in place. */
  readonly out: string | null;
  /** Skip confirmation, and proceed even if the open-file check is unavailable. */
  readonly yes: boolean;
  readonly ignoreFormat: boolean;
}

/** Callbacks and services supplied by the caller. */
export interface RepairListener extends SessionListener {
  /** Called before a topic under legal hold is changed. */
  readonly legalHold?: (topic: string) => void;
  readonly onInterrupt: OnInterrupt;
  readonly progress?: Progress | undefined;
  readonly runner: JobRunner;
  /** Lets several runs share extracted archives. The caller closes it. */
  readonly archives?: DonorArchives;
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
  request: RepairRequest,
  listener: RepairListener,
): AnswerStream<RepairedSegment, RepairEnd> {
  const { nodes, apply, out, yes, ignoreFormat } = request;
  checkNodeRoots(disk, nodes, { ignoreFormat: true });
  const donors = request.donors.map((donor) => clusterInputAt(disk, donor));
  requireOneCluster(disk, nodes, donors);
  if (!ignoreFormat) for (const donor of request.donors) checkDonorFormat(disk, donor);
  checkPreferred(request);
  const snapshot =
    request.metadata.length > 0
      ? readMetadataWithPositions(disk, request.metadata, request.nodes).snapshot
      : null;
  checkExcludedNodes(request, snapshot);
  if (request.reconstruction.fillLost === true && !snapshot)
    throw new InvalidInputError(
      '--fill-lost: expected --metadata, which is needed to verify that every replica was checked',
    );
  refuseMisnamed(
    nodes.map(({ node }) => node),
    snapshot,
  );
  const roots = nodes.map(({ root }) => root);
  const quarantine =
    request.quarantine === null ? null : resolveQuarantine(disk, request.quarantine, roots);
  const changes = apply && out === null;
  const session = new WriteSession(disk, listener);
  const archives = listener.archives ?? new DonorArchives(disk, listener.onInterrupt);
  try {
    const accessByNode = session.acquire(nodes, {
      apply: changes,
      assumeUnused: yes,
      ignoreFormat,
    });
    const listedNodes: NodeToRepair[] = [];
    for (const access of accessByNode.values()) {
      const listing = access.readable
        ? await RootListing.of(disk, access.realRoot, request, listener.progress)
        : null;
      listedNodes.push({ access, listing });
    }
    const inputs = { ...request, nodes: listedNodes, snapshot };
    const bySegment = await taskDonors(disk, inputs, { ...listener, archives });
    const changeOptions = { quarantine, assumeUnused: yes, run: request.run };
    const leftOvers: Problem[] = [];
    const resumed = (tasks: Iterable<RepairTask>) =>
      out === null
        ? resumeInterruptedRepairs(disk, tasks, { ...changeOptions, apply: changes }, leftOvers)
        : tasks;
    const needs = new RepairCounter(emptyRoots(disk, nodes));
    const guard = metadataGuard(disk, snapshot, listedNodes, request, listener.legalHold);
    const review: Review = async (task, pending) => {
      const guarded = guard(task, pending);
      return guarded.isWithheld && request.isMetadataImplicit
        ? additiveRepair(disk, resumed([withoutMetadata(task)]), guarded)
        : guarded;
    };
    const tasks = resumed(planTasks(disk, inputs, bySegment));
    const pendingStream = planSegments(disk, tasks, snapshot, review, needs, listener.runner);
    const isWritten = changes || out !== null;
    const results = isWritten
      ? executeRepairs(disk, request, pendingStream, needs, changeOptions, listener)
      : pendingStream;
    const summary = emptySummary();
    const errors = listedNodes.flatMap((node) => node.listing?.problems ?? []);
    for await (const { segment, problems } of results) {
      for (const { outcome } of segment.copies) summary[outcome]++;
      errors.push(...problems);
      yield segment;
    }
    return {
      foreign: snapshot?.foreign.map(({ label }) => label) ?? [],
      overLimit: out === null ? nodesPastLimit(needs.nodes, request.maxMend) : [],
      startOrder: request.nodes.map(({ node }) => node),
      summary,
      errors: uniqueProblems([...errors, ...leftOvers]),
      ...request.run?.result(),
    };
  } finally {
    if (!listener.archives) archives.close();
    session.close();
  }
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
    yield* applyRepairs(disk, pendingSegments, changeOptions, listener);
    return;
  }
  const roots = nodes.map(({ root }) => root);
  await writeOut(disk, out, roots, pendingSegments, listener);
  yield* pendingSegments;
}

function checkPreferred({ nodes, donors, without, prefer }: RepairRequest): void {
  const sources = [...nodes.map(({ node }) => node), ...without];
  if (prefer === null || sources.includes(prefer)) return;
  if (donors.some((donor) => isPartOfDonor(prefer, donor))) return;
  throw new InvalidInputError(`--prefer ${prefer}: expected one of the given nodes or donors`);
}

function checkExcludedNodes({ without }: RepairRequest, snapshot: Snapshot | null): void {
  const unknownNode = without.find((node) => snapshot?.nodes.has(node) !== true);
  if (unknownNode === undefined) return;
  const expectation = snapshot
    ? 'a node of a replica set'
    : '--metadata, which lists the replica sets';
  throw new InvalidInputError(`--without ${unknownNode}: expected ${expectation}`);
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
