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
import {
  NO_RECONSTRUCTION,
  type ReconstructionOptions,
} from '../../policy/model/reconstructed-record.js';
import type { ChangeOptions } from '../../engine/commit/change-copy.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { emptyRoots } from '../../engine/cluster/empty-roots.js';
import { readClusterState, type StateSources } from '../../engine/cluster/cluster-state.js';
import { checkNodeRoots, type NodeRoot } from '../../engine/cluster/nodes.js';
import { refuseMisnamed, isUnlisted } from '../../engine/cluster/segment-targets.js';
import { clusterInputAt, requireOneCluster } from '../../engine/cluster/one-cluster.js';
import type { CurrentRun } from '../../engine/quarantine/current-run.js';
import { resolveNewQuarantine } from '../../engine/quarantine/quarantine-place.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import { runEach, type JobRunner } from '../../engine/runtime/jobs.js';
import { uniqueProblems, toProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { collectStream, type AnswerStream } from '../../engine/runtime/stream.js';
import { DonorArchives } from '../../engine/donors/donor-archives.js';
import { checkDonorFormat, isPartOfDonor, loadDonors } from '../../engine/donors/load-donors.js';
import {
  resumeInterruptedRepairs,
  applyRepairs,
  spaceToRepair,
  type ApplyListener,
  lockedVolumesOf,
  type LockedVolumes,
} from './apply-repairs.js';
import { guardRepair, additiveRepair, withoutMetadata, hiddenRepairs } from './metadata-guard.js';
import {
  planTasks,
  chooseNames,
  type DonorsBySegment,
  type NodeToRepair,
  type TaskInputs,
} from './plan-tasks.js';
import {
  emptyRepairSummary,
  type RepairResult,
  type RepairedSegment,
  type RepairEnd,
} from './repair-result.js';
import { jobFor, repairJob } from './repair-job.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';
import { pendingSegmentOf, withRefusals, type PendingSegment } from './segment-result.js';
import {
  WriteSession,
  type NodeAccess,
  type SessionListener,
} from '../../engine/commit/write-session.js';
import { number } from '../../basics/counting.js';
import { groupName } from '../../policy/findings/consumer-groups.js';
import { gapsAfter } from '../../policy/metadata/consumer-gaps.js';
import {
  MAX_PADDING_RECORDS,
  isWithinPaddingLimit,
  type ConsumerGap,
} from '../../policy/model/consumer-gap.js';
import { join } from 'node:path';
import { createFile, pathExists } from '../../disk/durable.js';
import { readSmallFile } from '../../disk/file-source.js';
import { CLUSTER_MARKER, FORMAT_MARKER } from '../../format/layout/names.js';
import { hasBatches, type CopyRebuild } from '../../policy/model/rebuild.js';
import { makeNewDirectory } from '../../engine/commit/new-directory.js';
import { allowBatches } from '../../engine/copies/root-release.js';
import { writeFreshCopySteps } from '../../engine/rebuild/fresh-copy.js';
import { yieldToEventLoop } from '../../engine/runtime/event-loop.js';
import { unprovenOf, withoutSample, type SegmentUnproven } from '../../policy/model/unproven.js';
import { withRaftDirectories } from '../../engine/raft/raft-sources.js';
import { clusterFiles } from '../../engine/cluster/cluster-files.js';
import type { Previewed } from '../../engine/commit/preview.js';
import { evidenceOf, type SealEvidence } from '../../policy/metadata/authorize.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';
import type { SpaceNeed } from '../../engine/commit/space.js';
import type { ClusterFiles } from '../../policy/metadata/cluster-files.js';
import { forecastObstacles } from '../../engine/commit/forecast.js';

export interface RepairRequest extends StateSources, Previewed {
  readonly nodes: readonly NodeRoot[];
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
  /** Segments whose unproven records are dropped. */
  readonly discardUnproven?: readonly string[] | undefined;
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
  request: RepairRequest,
  listener: RepairListener,
): AnswerStream<RepairedSegment, RepairEnd> {
  const { nodes, apply, out, yes, ignoreFormat, preview } = request;
  checkRequest(disk, request);
  const roots = nodes.map(({ root }) => root);
  const quarantine = quarantineOf(disk, request, roots);
  const changes = apply && out === null;
  const session = new WriteSession(disk, { assumeUnused: yes, ignoreFormat }, listener);
  const archives = listener.archives ?? new DonorArchives(disk, listener.onInterrupt);
  try {
    const accessByNode = session.acquire(withRaftDirectories(disk, nodes, request.metadata), {
      apply: changes,
      usesNames: request.metadata.length > 0,
    });
    const state = readClusterState(disk, request, nodes);
    const { snapshot } = state;
    checkAgainstMetadata(request, snapshot, listener);
    const volumes = lockedVolumesOf(accessByNode.values());
    const list = () => listNodes(disk, accessByNode.values(), request, listener.progress);
    const listedNodes = await list();
    const evidence = evidenceOf(state, filesOf(disk, listedNodes), request.trustMetadata);
    const inputs = { ...request, nodes: listedNodes, snapshot };
    const bySegment = await taskDonors(disk, inputs, { ...listener, archives });
    const changeOptions = { quarantine, run: request.run };
    const resumeOptions = { ...changeOptions, apply, preview, legalHold: listener.legalHold };
    const leftOvers: Problem[] = [];
    const resumed = (tasks: Iterable<RepairTask>) =>
      out === null
        ? resumeInterruptedRepairs(disk, { volumes, evidence }, tasks, resumeOptions, leftOvers)
        : tasks;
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
    const errors = listedNodes.flatMap((node) => node.listing?.problems ?? []);
    const forecast: SpaceNeed[] = [];
    for await (const { segment, problems, rebuilds } of results) {
      if (!isWritten) forecast.push(...spaceToRepair(disk, rebuilds, changeOptions, errors));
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
      summary,
      errors: uniqueProblems([...errors, ...leftOvers]),
      ...request.run?.result(),
    };
  } finally {
    if (!listener.archives) archives.close();
    session.close();
  }
}

function quarantineOf(disk: Disk, { quarantine }: RepairRequest, roots: string[]): string | null {
  return quarantine === null ? null : resolveNewQuarantine(disk, quarantine, roots);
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

function reviewer(
  disk: Disk,
  evidence: SealEvidence,
  { segments, isMetadataImplicit, apply, preview }: RepairRequest,
  { legalHold }: RepairListener,
  resumed: (tasks: Iterable<RepairTask>) => Iterable<RepairTask>,
): Review {
  const guardWith = (facts: SealEvidence) => (task: RepairTask, pending: PendingSegment) =>
    guardRepair(facts, task, pending, { segments, legalHold });
  const unconfirmed = ({ directory, files }: CopyRebuild): Problem | null => {
    const refusal = preview?.review(
      apply,
      directory,
      files.map(({ name, bytes }) => [name, bytes]),
    );
    return refusal ? toProblem(directory, refusal) : null;
  };
  return async (task, pending) => {
    let guarded = guardWith(evidence)(task, pending);
    if (guarded.isWithheld && isMetadataImplicit) {
      const guard = guardWith(evidenceOf({ snapshot: null, own: evidence.own }, evidence.files));
      guarded = await additiveRepair(disk, resumed([withoutMetadata(task)]), guarded, guard);
    }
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

/** @throws InvalidInputError */
function checkRequest(disk: Disk, request: RepairRequest): void {
  const { nodes, ignoreFormat } = request;
  checkNodeRoots(disk, nodes, { ignoreFormat: true });
  const donors = request.donors.map((donor) => clusterInputAt(disk, donor));
  requireOneCluster(disk, nodes, donors);
  if (!ignoreFormat) for (const donor of request.donors) checkDonorFormat(disk, donor);
  checkPreferred(request);
}

/** @throws InvalidInputError */
function checkAgainstMetadata(
  request: RepairRequest,
  snapshot: Snapshot | null,
  { note }: RepairListener,
): void {
  checkExcludedNodes(request, snapshot);
  if (request.reconstruction.fillLost === true && !snapshot)
    throw new InvalidInputError(
      '--fill-lost: expected --metadata, which is needed to verify that every replica was checked',
    );
  refuseMisnamed(
    request.nodes.map(({ node }) => node),
    snapshot,
  );
  const unmatched = snapshot ? unmatchedOptions(snapshot, [], request.trustMetadata) : [];
  for (const { message } of unmatched) note?.(message);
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
    yield* applyRepairs(disk, volumes, pendingSegments, changeOptions, listener);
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

/** Reports the groups that are still beyond the end of an active segment after its repair. */
function withConsumerGaps(
  pending: PendingSegment,
  { segment, reconstruction }: RepairTask,
  snapshot: Snapshot | null,
): PendingSegment {
  const { endBeforeCommit: end } = pending;
  if (end === undefined || !snapshot) return pending;
  const consumerGroups = gapsAfter(segment, end, snapshot);
  const refusals = consumerGroups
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

interface DonorInputs extends TaskInputs {
  readonly donors: readonly string[];
  readonly donorsBySegment?: DonorsBySegment | undefined;
  readonly ignoreFormat: boolean;
  readonly isMetadataImplicit?: boolean;
}

interface DonorServices {
  readonly archives: DonorArchives;
  readonly runner: JobRunner;
  readonly progress?: Progress | undefined;
  readonly note?: (text: string) => void;
}

/** Finds the donors of each segment. Archives supply only the segments that could need them. */
async function taskDonors(
  disk: Disk,
  inputs: DonorInputs,
  { archives, runner, progress, note }: DonorServices,
): Promise<DonorsBySegment> {
  const {
    donors: names,
    donorsBySegment: loaded = new Map<string, never>(),
    prefer,
    ignoreFormat,
  } = inputs;
  if (names.length === 0) return loaded;
  const segments = new Set(chooseNames(inputs));
  const isPreferred = prefer !== null && names.some((name) => isPartOfDonor(prefer, name));
  const needsAll = inputs.segments.length > 0 || isPreferred;
  const donors = await loadDonors(disk, {
    names,
    segments,
    clusterSegments: [
      ...chooseNames({ ...inputs, segments: [] }),
      ...(inputs.snapshot?.byName.keys() ?? []),
    ],
    note,
    needed: async () => (needsAll ? segments : await segmentsInNeed(disk, inputs, runner)),
    roots: inputs.nodes.map(({ access }) => ({ root: access.realRoot })),
    prefer,
    ignoreFormat,
    archives,
    progress,
  });
  for (const [segment, more] of loaded)
    donors.set(segment, [...more, ...(donors.get(segment) ?? [])]);
  return donors;
}

/** Assesses the segments without donors. A donor can always extend an active segment. */
async function segmentsInNeed(
  disk: Disk,
  inputs: DonorInputs,
  runner: JobRunner,
): Promise<Set<string>> {
  const needed = new Set<string>();
  function* tasks(): Generator<RepairTask, void> {
    for (const task of planTasks(
      disk,
      { ...inputs, reconstruction: NO_RECONSTRUCTION },
      new Map(),
    )) {
      const isWithheld = inputs.isMetadataImplicit && isUnlisted(task.segment, inputs.snapshot);
      if (task.activeFrom === null && !isWithheld) yield task;
      else needed.add(task.segment);
    }
  }
  const jobOf = (task: RepairTask) => jobFor(disk, task);
  for await (const [task, outcome] of runEach(runner, repairJob, tasks(), jobOf)) {
    const entry = inputs.snapshot?.byName.get(task.segment) ?? null;
    if (!hasEveryRecord(pendingSegmentOf(task, entry, outcome).segment)) needed.add(task.segment);
  }
  return needed;
}

/** Without a sealed length, a corrupt tail may hide more records. */
function hasEveryRecord({ control, filled, copies }: RepairedSegment): boolean {
  const outcomes = ['whole', 'skipped', ...(control ? ['mended', 'unsettled'] : [])];
  return filled.length === 0 && copies.every(({ outcome }) => outcomes.includes(outcome));
}

/** Markers to copy. The incarnation marker identifies one node and is never copied. */
const ROOT_MARKERS = [FORMAT_MARKER, CLUSTER_MARKER];
const MARKER_LIMIT_BYTES = 65536;

/**
 * Atomically creates a new log directory that contains every planned copy. Permissions are copied
 * from the first source log directory.
 *
 * @param roots source log directories. Each marker is copied from the first root that has it.
 * @throws RefusedError `EEXIST` if `out` exists, `EINSIDE` if it is inside a log directory.
 * @throws StorageError
 */
async function writeOut(
  disk: Disk,
  out: string,
  roots: readonly string[],
  pendingSegments: readonly PendingSegment[],
  { onInterrupt, progress }: ApplyListener,
): Promise<void> {
  const rebuilds = pendingSegments.flatMap((pending) =>
    pending.rebuilds.flatMap((rebuild) => rebuild ?? []),
  );
  if (rebuilds.length === 0) return;
  const [root = out] = roots;
  const build = async (directory: string): Promise<void> => {
    for (const name of ROOT_MARKERS) {
      const from = roots.find((root) => pathExists(disk, join(root, name)));
      if (from === undefined) continue;
      const marker = join(from, name);
      const bytes = readSmallFile(disk, marker, MARKER_LIMIT_BYTES);
      createFile(disk, join(directory, name), bytes, marker);
    }
    if (rebuilds.some(hasBatches)) allowBatches(disk, directory);
    for (const rebuild of rebuilds) {
      const copy = { ...rebuild, directory: join(directory, rebuild.segment) };
      for (const bytes of writeFreshCopySteps(disk, copy, join(root, rebuild.segment))) {
        progress?.advance(bytes);
        await yieldToEventLoop();
      }
    }
    disk.syncDirectory(directory);
  };
  await makeNewDirectory(disk, out, onInterrupt, build, root);
}
