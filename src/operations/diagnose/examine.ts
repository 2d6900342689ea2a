import { join, relative, basename } from 'node:path';
import { addTo } from '../../basics/lists.js';
import type { RaftFault } from '../../control-plane/raft/node-state.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import {
  NO_STATE,
  readClusterState,
  type ClusterState,
} from '../../engine/cluster/cluster-state.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { volumeFacts } from '../../engine/cluster/volume-facts.js';
import { requireNoExchangedRaft } from '../../engine/cluster/volumes.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { heldLocks } from '../../engine/copies/held-locks.js';
import { outsideLogRoots } from '../../engine/copies/log-root.js';
import { requireNoInterruptedPlan } from '../../engine/copies/plan-traces.js';
import { faultProblems } from '../../engine/raft/raft-sources.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { orProblem, type Problem } from '../../engine/runtime/problem.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { InvalidInputError } from '../../errors.js';
import type { ComparedFacts } from '../../policy/segment/assess/copy-state.js';
import { withoutPurged } from '../../policy/metadata/purges.js';
import { BACKUP_DIRECTORY, type BackupRecords } from '../../policy/advice/steps/backups.js';
import {
  lacksLogDirectory,
  requireSegmentsInPlace,
  volumeFixes,
  type NodeVolume,
  type VolumeFix,
} from '../../policy/nodes/start/assess-volumes.js';
import type { BootFindings } from '../../policy/nodes/start/booted-state.js';
import type { StartDecision } from '../../policy/nodes/start/decide-start.js';
import type { RaftRemains } from '../../policy/nodes/start/offer-rebuild.js';
import { MetadataReview, isEarlierBackup, type MetadataFindings } from './metadata-review.js';
import { examineBoot, findHidden, type HiddenFindings } from './own-state-findings.js';
import { examineStart, besideNewerRaft } from './raft-findings.js';
import { recordsOnlyInBackup } from './compare-backups.js';
import { comparableWith, type RereadContext } from './reread.js';
import { confirmFindings, type RunningState } from './running-cluster.js';
import { survey, type DiagnoseRequest, type Survey } from './survey.js';
import { withExpiredStrayFiles } from './survey-updates.js';
import { confirmWhileServing } from './serving-cluster.js';
import {
  activeSetsIn,
  observeNodes,
  situationFacts,
  behindIn,
} from '../../engine/cluster/running-nodes.js';
import type { LiveFindings } from '../../policy/nodes/rejoin/decide-rejoin.js';
import { situationOf, type SituationFacts } from '../../policy/nodes/rejoin/situation.js';
import {
  dangerousLeftovers,
  type LeftoverProof,
} from '../../policy/metadata/dangerous-leftovers.js';

/** Everything that a diagnosis reads from the copies, the backups and the metadata. */
export interface Examination extends RunningState, ClusterState {
  /** The local log directories that exist. */
  readonly nodes: readonly NodeRoot[];
  readonly situationFacts: SituationFacts;
  /** `null` unless some nodes are stopped while their peers serve. */
  readonly live: LiveFindings | null;
  readonly volumes: readonly NodeVolume[];
  readonly fixes: readonly VolumeFix[];
  readonly boot: BootFindings;
  readonly hidden: HiddenFindings;
  /** A working directory outside every log directory. */
  readonly outside: string;
  readonly problems: readonly Problem[];
  /** Backup directories by segment. */
  readonly backups: ReadonlyMap<string, readonly string[]>;
  readonly cluster: Survey;
  readonly review: MetadataFindings;
  /** The leftovers whose names can be listed again. */
  readonly dangerous: ReadonlyMap<string, LeftoverProof>;
  /** `null` if only some segments were selected, or the Raft state is newer. Neither is enough to allow a start. */
  readonly start: StartDecision | null;
  readonly raftRemains: RaftRemains;
  /** The newer Raft files, and the newer commands of the Raft state that supplied the metadata. */
  readonly newerRaft: readonly RaftFault[];
  /** Unlike in `cluster`, omits expired segments. */
  readonly unhealthy: readonly ComparedFacts[];
  readonly backupRecords: readonly BackupRecords[];
  readonly earlierBackups: readonly string[];
}

/**
 * Compares the copies of every segment, confirms the findings on running nodes, checks whether the
 * metadata is stale, and reads the backups.
 *
 * @throws InvalidInputError for invalid input; RefusedError `EPLANSTOPPED`.
 */
export async function examine(
  disk: Disk,
  request: DiagnoseRequest,
  runner: JobRunner,
  progress?: Progress,
): Promise<Examination> {
  const { metadata } = request;
  for (const entry of request.nodes) requireNoInterruptedPlan(disk, entry, 'cluster');
  const volumes =
    request.hosts?.volumes ??
    request.nodes.map((entry) => ({ ...entry, ...volumeFacts(disk, entry), isRemote: false }));
  requireSegmentsInPlace(volumes);
  // Each host has checked its own volume.
  if (!request.hosts)
    requireNoExchangedRaft(disk, volumes, { mayBeShared: !isMetadataImplicit(request) });
  const fixes = volumeFixes(volumes);
  const nodes = request.nodes.filter(
    ({ node }) => !fixes.some((fix) => fix.node === node && lacksLogDirectory(fix)),
  );
  const firstState = metadata.length > 0 ? readClusterState(disk, request, nodes) : NO_STATE;
  const outside = safeWorkingDirectory(disk, nodes);
  const roots = nodes.map(({ root }) => root);
  const problems = [...heldLocks(disk, roots), ...faultProblems(firstState.raft?.faults ?? [])];
  const backups = findBackups(disk, nodes, problems);
  const review = new MetadataReview();
  const context = { disk, request: { ...request, nodes }, runner };
  const { cluster, state, ...runningState } = await readCopies(
    { disk, request, runner, review, backups },
    { nodes, volumes, state: firstState, progress },
  );
  const { snapshot } = state;
  // A command may have begun during the scan.
  problems.push(...heldLocks(disk, roots));
  const findings = review.findings(disk, state, cluster);
  // A salvage has already decided which segments have expired.
  if (request.salvagesRaft) findings.expiries.clear();
  const unhealthy = cluster.unhealthy.filter(({ segment }) => !findings.leftovers.has(segment));
  const boot = examineBoot(state, request, cluster, findings);
  const backupRecords: BackupRecords[] = [];
  const earlierBackups: string[] = [];
  for (const facts of cluster.backedUp) {
    const openedAt = snapshot?.byName.get(facts.segment)?.openedAt ?? null;
    for (const directory of backups.get(facts.segment) ?? []) {
      const found = await recordsOnlyInBackup({ ...context, snapshot, problems }, facts, directory);
      if (!found) continue;
      const offsets = withoutPurged(found.offsets, facts.segment, snapshot);
      if (isEarlierBackup(disk, found, facts, openedAt)) earlierBackups.push(directory);
      else if (offsets.length > 0) backupRecords.push({ ...found, offsets });
    }
  }
  const raftFindings = request.segments
    ? { start: null, raftRemains: { directories: [], volumes } }
    : examineStart(disk, { ...request, nodes }, { state, boot, volumes }, cluster);
  return {
    nodes,
    volumes,
    fixes,
    ...state,
    boot,
    hidden: await findHidden(context, state, cluster, unhealthy),
    outside,
    problems,
    backups,
    cluster,
    review: findings,
    dangerous: dangerousLeftovers([...findings.leftovers], state, findings.files),
    ...besideNewerRaft(raftFindings, state),
    unhealthy,
    ...runningState,
    backupRecords,
    earlierBackups,
  };
}

/** Reads every copy, and confirms the findings on running nodes. A later replay can replace `state`. */
async function readCopies(
  context: Required<Omit<RereadContext, 'returning' | 'running'>>,
  {
    nodes,
    volumes,
    state,
    progress,
  }: Pick<Examination, 'nodes' | 'volumes'> & {
    readonly state: ClusterState;
    readonly progress: Progress | undefined;
  },
) {
  const { disk, runner, review, backups } = context;
  const request = { ...context.request, nodes };
  const { snapshot } = state;
  const activities = request.hosts?.activities ?? observeNodes(disk, context.request.nodes);
  const facts = withOptions(situationFacts(state, activities, volumes), request);
  const situation = situationOf(facts);
  const returning = situation.kind === 'serving' ? situation.stopped : [];
  const scanned = await survey(disk, review.observe(request, state), {
    activities,
    returning,
    snapshot: comparableWith(request, snapshot),
    kept: backups,
    runner,
    progress,
  });
  requireLostNodes(request.without ?? [], snapshot, scanned);
  const writers = [...scanned.seenRunning].filter((node) => activities.get(node) !== 'running');
  const { down } = situationOf({ ...facts, writers });
  const cluster = { ...scanned, running: scanned.running.filter((node) => !down.includes(node)) };
  const rereading = { ...context, request, running: cluster.running };
  const confirmed =
    situation.kind === 'serving' && snapshot && writers.length === 0
      ? await confirmWhileServing(
          { ...rereading, returning, peers: situation, volumes: context.request.nodes },
          { cluster, state: { ...state, snapshot } },
        )
      : { live: null, ...(await confirmFindings(rereading, cluster, state)) };
  // A single reading shows lag on any busy cluster. Situations without a reread never advise stopping one node.
  const wasReread = facts.evidence === 'majority' && !confirmed.live?.doubt;
  const behind = wasReread ? behindIn(state, confirmed.state) : [];
  const hasExpired = (segment: string): boolean =>
    snapshot?.byName.has(segment) === true &&
    confirmed.state.snapshot?.byName.has(segment) === false;
  return {
    ...confirmed,
    cluster: withExpiredStrayFiles(confirmed.cluster, hasExpired),
    situationFacts: { ...facts, writers, behind, activeSets: activeSetsIn(confirmed.state) },
  };
}

function withOptions(facts: SituationFacts, request: DiagnoseRequest): SituationFacts {
  const { running, segments, inventories = [], hosts, without = [] } = request;
  // Advice for running nodes needs every segment of every node, read now. Inventory files do not show who runs.
  const isPartial = segments !== undefined || (!hosts && inventories.length > 0);
  return {
    ...facts,
    ...(isPartial && { evidence: 'partial' }),
    hasFailedHost: Boolean(hosts?.failures.length),
    assumesRunning: running === true,
    without,
  };
}

function requireLostNodes(
  without: readonly string[],
  snapshot: Snapshot | null,
  { nodes }: Survey,
): void {
  const invalidNode = without.find((node) => snapshot?.nodes.has(node) !== true || nodes.has(node));
  if (invalidNode !== undefined) {
    throw new InvalidInputError(
      `--without ${invalidNode}: expected a node that is in the metadata and has no --node or --inventory`,
    );
  }
}

/** The working directory, or its nearest ancestor that is outside every log directory. */
function safeWorkingDirectory(disk: Disk, nodes: readonly NodeRoot[]): string {
  // A log directory that cannot be resolved is reported when it is listed.
  const roots = nodes.flatMap(({ root }) => orProblem(root, [], () => disk.realPath(root)) ?? []);
  const start = disk.realPath('.');
  return relative(start, outsideLogRoots(disk, start, roots)) || '.';
}

/**
 * Finds the backups that earlier recovery steps made before a node start could discard records.
 *
 * @returns backup directories by segment.
 */
export function findBackups(
  disk: Disk,
  nodes: readonly NodeRoot[],
  problems: Problem[],
): Map<string, string[]> {
  const bySegment = new Map<string, string[]>();
  const subdirectories = (directory: string): string[] =>
    orProblem(directory, problems, () =>
      disk.readDirectory(directory).flatMap(({ name, kind }) => {
        return kind === 'directory' ? join(directory, name) : [];
      }),
    ) ?? [];
  // Steps that run on a node's own host store their backups next to its log directory.
  const places = new Set([
    safeWorkingDirectory(disk, nodes),
    ...nodes.map(({ root }) => relative('.', join(root, '..')) || '.'),
  ]);
  const backupRoots = [...places]
    .map((place) => join(place, BACKUP_DIRECTORY))
    .filter((path) => orProblem(path, [], () => pathExists(disk, path)) === true);
  for (const directory of backupRoots
    .flatMap(subdirectories)
    .flatMap(subdirectories)
    .flatMap(subdirectories)) {
    const segment = basename(directory);
    const hasLog = orProblem(
      directory,
      problems,
      () => listCopyFiles(disk, directory).logFiles.length > 0,
    );
    if (hasLog === true) addTo(bySegment, segment, directory);
  }
  return bySegment;
}

/** Whether the metadata was found on the volumes, and no option has named it. */
function isMetadataImplicit({ inputs = [] }: DiagnoseRequest): boolean {
  return inputs.some(({ flag, spelling }) => flag === '--metadata' && spelling === null);
}
