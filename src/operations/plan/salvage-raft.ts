/* `--salvage-raft`: gathers the surviving commands and the evidence of the segments for `policy/raft/salvage`. */
import { itemAt } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import { DonorArchives } from '../../engine/donors/donor-archives.js';
import { listDonorSegments, loadDonors } from '../../engine/donors/load-donors.js';
import { stampOf } from '../../engine/quarantine/quarantine-name.js';
import { readPieces } from '../../engine/raft/read-pieces.js';
import { readCopyEvidence } from '../../engine/reading/copy-evidence.js';
import { runCooperatively } from '../../engine/runtime/event-loop.js';
import { RefusedError, orNull } from '../../errors.js';
import { FLAGS_GROUP, storesTopics } from '../../format/raft/groups.js';
import type { MergeRequest, RebuiltGroup } from '../../policy/raft/merge/merge-cluster.js';
import type { Piece } from '../../policy/raft/merge/merge-group.js';
import {
  confirmedCopies,
  digestQueries,
  intactQueries,
  suspectedTopics,
  type SuspectedTopic,
} from '../../policy/raft/salvage/copied-topics.js';
import {
  DONOR,
  type ByNode,
  type CopyEvidence,
  type CopyQuery,
  type SegmentDirectory,
} from '../../policy/raft/salvage/evidence.js';
import { requireNamedNodes } from '../../policy/raft/salvage/omitted-nodes.js';
import { ObstacleRefusal, isRaftRefusal } from '../../policy/raft/salvage/refusal.js';
import {
  admittedCommands,
  groupObstacle,
  hasEdits,
  keptGroup,
  provenVersions,
  remainsOf,
  rewrittenGroup,
  type InferredMetadata,
  type Remains,
} from '../../policy/raft/salvage/salvage-groups.js';
import { salvageMetadata } from '../../policy/raft/salvage/salvage-metadata.js';
import { setAsideCommands } from '../../policy/raft/salvage/set-aside.js';
import { withSharedLosses, type GroupOutcome } from '../../policy/raft/salvage/shared-losses.js';
import { Survivors } from '../../policy/raft/salvage/survivors.js';
import { refuseTies } from '../../policy/raft/salvage/ties.js';
import { copyQueries } from '../../policy/raft/salvage/copy-queries.js';
import { Traces } from '../../policy/raft/salvage/traces.js';
import { copiesProcedure, evidenceProcedure } from '../../remote/agent/handlers.js';
import type { Responses } from '../../remote/messages.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEveryHost, openHosts } from '../../remote/transport/hosts.js';
import { commandOnNode } from './advise.js';
import type { FetchedRaft } from './fetch-raft.js';
import { planCommands, type PlanInvocation } from './plan-commands.js';
import { withScratch } from './scratch.js';

type ListedHost = Responses['copies'] & { readonly host: Host };

/** The evidence besides the surviving commands. */
interface Sources {
  readonly hosts: readonly ListedHost[];
  readonly snapshot: Snapshot | null;
  readonly request: PlanInvocation;
  readonly hasFlagsGroup: boolean;
}

/**
 * Builds the log of each Raft group. A log is rewritten only if it has gaps or contradicts the segments on disk.
 *
 * @returns the groups, and `ifUnlisted`. If the metadata log is complete but cannot be rewritten, `ifUnlisted`
 *   returns the refusal to throw when that log does not list every segment.
 * @throws RefusedError `ERAFT`; MultipleErrors if hosts fail.
 */
export async function salvageRaft(
  controller: Controller,
  request: PlanInvocation,
  merging: MergeRequest,
  fetched: readonly FetchedRaft[],
): Promise<{ readonly groups: RebuiltGroup[]; readonly ifUnlisted: () => Error | null }> {
  const hosts = await listCopiesOnHosts(controller, request, fetched);
  const { metadata, replays } = request;
  const snapshot = metadata.length > 0 ? readMetadata(controller.disk, metadata, replays) : null;
  for (const warning of snapshot?.warnings ?? []) request.warn?.(warning);
  const now = BigInt(Date.now());
  const cluster = remainsOf({
    ...merging,
    markers: hosts.flatMap(({ clusterName }) => clusterName ?? []),
    groupName: request.choices.raftGroup ?? null,
    hasDataShards: hosts.some(({ hasShards }) => hasShards),
  });
  const hasFlagsGroup = cluster.groups.some(({ group }) => group === FLAGS_GROUP);
  const sources = { hosts, snapshot, request, hasFlagsGroup };
  const groups: GroupOutcome[] = [];
  let deferred: Error | null = null;
  for (const remains of cluster.groups) {
    const { group, merged, versions } = remains;
    const obstacle = cluster.obstacle ?? groupObstacle(remains);
    // An admission can be among the lost entries.
    const mayLackNodes = !merged || remains.report.assumed.includes('members');
    if (!obstacle && storesTopics(group) && mayLackNodes)
      checkMembers(controller.disk, remains, sources);
    const outcome =
      obstacle ?? (storesTopics(group) ? await infer(controller, remains, sources, now) : null);
    if (outcome instanceof Error) {
      // Without its own log to fall back on, or with a doubtful one, the group cannot be written.
      if (!merged || (!obstacle && remains.isMinority)) throw outcome;
      if (storesTopics(group)) deferred = outcome;
      groups.push({ remains, rebuilt: keptGroup(remains, merged), versions });
    } else if (outcome?.ties.length) throw refuseTies(outcome.ties);
    else if (merged && !remains.lacksMembers && !(outcome && hasEdits(outcome)))
      groups.push({ remains, rebuilt: keptGroup(remains, merged, outcome), versions });
    else {
      const rebuilt = rewrittenGroup(remains, outcome, now);
      const insertions = outcome?.insertions;
      groups.push({ remains, rebuilt, versions: outcome?.versions ?? versions, insertions });
    }
  }
  return { groups: withSharedLosses(groups), ifUnlisted: () => deferred };
}

export function listCopiesOnHosts(
  controller: Controller,
  request: PlanInvocation,
  fetched: readonly FetchedRaft[],
): Promise<ListedHost[]> {
  const nodes = request.nodes.filter(({ node }) => fetched.some((one) => one.node === node));
  const newRoots = new Map(
    fetched.flatMap(({ node, hasRoot, owner }) => (hasRoot ? [] : [[node, owner]])),
  );
  const items = openHosts(controller, { ...request, nodes, newRoots }).map((host) => ({ host }));
  return onEveryHost(controller, { label: 'Listing' }, items, async ({ host }) => ({
    host,
    ...(await host.call(copiesProcedure, {})),
  }));
}

/** @throws RefusedError for a command whose effect is not known. */
export function readCommands(disk: Disk, pieces: readonly Piece[]): Survivors {
  const survivors = new Survivors();
  readPieces(disk, pieces, { add: (index, _, bytes) => survivors.add(index, bytes) });
  return survivors;
}

function listingsOf(hosts: readonly ListedHost[]): ByNode<SegmentDirectory> {
  return new Map(hosts.map(({ host, copies }) => [host.target.node, copies]));
}

/** @throws RefusedError `ERAFT` if the cluster has more nodes than were given. */
function checkMembers(
  disk: Disk,
  { pieces }: Remains,
  { hosts, snapshot, request }: Sources,
): void {
  requireNamedNodes({
    // `infer` reports why the commands cannot be read.
    commands: orNull(() => readCommands(disk, pieces), isRaftRefusal)?.commands ?? [],
    saved: snapshot?.segments ?? [],
    listings: listingsOf(hosts),
    without: request.without ?? [],
  });
}

/** Has each host answer the queries about its own copies. */
async function readEvidence(
  controller: Controller,
  hosts: readonly ListedHost[],
  queries: ReadonlyMap<string, CopyQuery>,
): Promise<ByNode<CopyEvidence>> {
  const answers = await onEveryHost(
    controller,
    { label: 'Reading the segments of' },
    hosts,
    async ({ host, copies }) => {
      const own = copies.flatMap(({ segment }) => queries.get(segment) ?? []);
      return [host.target.node, await host.call(evidenceProcedure, { queries: own })] as const;
    },
  );
  return new Map(answers);
}

async function findManualCopies(
  controller: Controller,
  hosts: readonly ListedHost[],
  suspects: readonly SuspectedTopic[],
): Promise<string[]> {
  if (suspects.length === 0) return [];
  const intact = await readEvidence(controller, hosts, intactQueries(suspects));
  const digests = await readEvidence(controller, hosts, digestQueries(suspects, intact));
  return confirmedCopies(suspects, digests);
}

/** Answers each query from the longest copy among the donors. The plan later checks their cluster. */
async function readDonors(
  controller: Controller,
  { donors: names = [], ignoreFormat }: PlanInvocation,
  queries: readonly CopyQuery[],
): Promise<CopyEvidence[]> {
  if (queries.length === 0) return [];
  const { disk, progress } = controller;
  const segments = new Set(queries.map(({ segment }) => segment));
  return withScratch(controller, null, async (scratch) => {
    const donors = await loadDonors(disk, {
      names,
      segments,
      clusterSegments: segments,
      needed: () => Promise.resolve(segments),
      roots: [],
      prefer: null,
      ignoreFormat,
      archives: new DonorArchives(disk, () => () => undefined, scratch),
      progress,
    });
    const longest = new Map<string, CopyEvidence>();
    for (const query of queries)
      for (const { files } of donors.get(query.segment) ?? []) {
        const logs = files.flatMap(({ path, baseOffset }) =>
          baseOffset === null ? [] : { path, baseOffset },
        );
        const copy = await runCooperatively(readCopyEvidence(disk, logs, query));
        const best = longest.get(query.segment);
        if (copy && (!best || copy.end > best.end)) longest.set(query.segment, copy);
      }
    return [...longest.values()];
  });
}

/**
 * Returns a refusal as a value if the old log may still be kept.
 *
 * @throws RefusedError `ERAFT` if the files contradict that log.
 */
async function infer(
  controller: Controller,
  remains: Remains,
  { hosts, snapshot, request, hasFlagsGroup }: Sources,
  now: bigint,
): Promise<InferredMetadata | Error> {
  try {
    const survivors = readCommands(controller.disk, remains.pieces);
    const { commits, consumers } = survivors;
    const versions = provenVersions(remains, survivors.commands);
    const commands = admittedCommands(survivors.commands, versions);
    const donated = await listDonorSegments(
      controller.disk,
      request.donors ?? [],
      controller.progress,
    );
    const traces = new Traces(
      commands,
      new Map<string, readonly SegmentDirectory[]>([...listingsOf(hosts), [DONOR, donated]]),
      snapshot?.segments,
    );
    const queries = copyQueries(traces, itemAt(remains.gaps, 0));
    const evidence = await readEvidence(controller, hosts, queries);
    const named = [commands, consumers, snapshot?.segments ?? [], snapshot?.emptyRanges ?? []];
    const knownTopics = new Set(named.flat().map(({ topic }) => topic));
    const suspects = suspectedTopics(traces, evidence, knownTopics);
    const written = [...evidence.values()].flat().filter(({ start, end }) => end > start);
    const onNodes = new Set(written.map(({ segment }) => segment));
    const inDonors = new Set(donated.map(({ segment }) => segment));
    const unheld = [...queries.values()].filter(
      ({ segment }) => !onNodes.has(segment) && inDonors.has(segment),
    );
    const edits = salvageMetadata({
      ...remains,
      versions,
      machineVersion: remains.report.machineVersion,
      hasNewRelease: hosts.some(({ hasNewRelease }) => hasNewRelease),
      absentVolumes: (request.without ?? []).length,
      hasFlagsGroup,
      commands,
      consumers,
      traces,
      snapshot,
      manualCopies: await findManualCopies(controller, hosts, suspects),
      prefer: request.choices.prefer,
      evidence: new Map([...evidence, [DONOR, await readDonors(controller, request, unheld)]]),
      now,
    });
    // An insertion can raise the machine version, which would admit these.
    const unadmitted = new Set(survivors.commands).difference(new Set(commands));
    return { ...edits, refused: [...edits.refused, ...unadmitted], commits };
  } catch (error) {
    if (error instanceof ObstacleRefusal) throw withSetAside(controller, request, hosts, error);
    if (isRaftRefusal(error)) return error;
    throw error;
  }
}

function withSetAside(
  controller: Controller,
  request: PlanInvocation,
  hosts: readonly ListedHost[],
  { code, message, obstacle }: ObstacleRefusal,
): Error {
  const next = setAsideCommands(obstacle, {
    volumes: hosts.map(({ host: { target }, copies }) => ({
      node: target.node,
      root: target.root,
      segments: copies.map(({ segment }) => segment),
    })),
    salvage: planCommands(request).diagnose([]),
    run: stampOf(new Date()),
    onHost: (node, command) => commandOnNode(controller, request, node, command),
  });
  return Object.assign(new RefusedError(code, message), { next });
}
