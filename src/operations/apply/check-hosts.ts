/* Checks every host against a plan before any of them is changed. */
import { dirname } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { pathExists } from '../../disk/durable.js';
import { shellWord } from '../../basics/safe-text.js';
import type { RunRecord } from '../../engine/quarantine/run-record.js';
import type { Problem } from '../../engine/runtime/problem.js';
import { InvalidInputError } from '../../errors.js';
import type { CommandCall, GivenOption } from '../../policy/common/command-call.js';
import { changedCopies, segmentOf } from '../../policy/plan/copy-files.js';
import type { ClusterPlan, CopyPlan } from '../../policy/plan/plan.js';
import type { Requests, Responses } from '../../remote/messages.js';
import { hostError } from '../../remote/transport/agent-link.js';
import { protocolError } from '../../remote/transport/frames.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import {
  hostProblem,
  onEachHost,
  openHosts,
  problemsAmong,
  valuesAmong,
  type ClusterHosts,
  type HostOutcome,
} from '../../remote/transport/hosts.js';
import { loadMetadata, metadataDigest, type ClusterMetadata } from '../plan/cluster-metadata.js';
import { isSamePlace, readAppliedPlaces, type AppliedPlace } from '../plan/applied-file.js';
import { checkProcedure, unlockProcedure } from '../../remote/agent/handlers.js';
import { underOldNames } from '../cluster/node-names.js';
import { withRaftDirectories } from '../../engine/raft/raft-sources.js';

export interface PlanRunRequest extends Omit<ClusterHosts, 'ignoreFormat'> {
  readonly goal: 'apply' | 'undo';
  readonly plan: ClusterPlan;
  /** The path of the plan. Its blocks are stored beside it. */
  readonly path: string;
  /** `false` for a dry run, which only checks the hosts. */
  readonly apply: boolean;
  /** Overrides the plan's metadata paths, unless it is from a cluster file and those were not. */
  readonly metadata: readonly string[];
  readonly hasExplicitMetadata: boolean;
  /** For local nodes, an absolute path. For remote nodes, a path on their hosts. */
  readonly quarantine: { readonly local: string; readonly remote: string };
  readonly confirmedVolumes: readonly string[];
  readonly assumeUnused: boolean;
  /** The run to record in the quarantine of each host. */
  readonly run?: RunRecord;
  /** Options that select the cluster, for the commands in the final diagnosis. */
  readonly inputs?: readonly GivenOption[];
  /** The command of this run, for the next command. */
  readonly call?: CommandCall;
}

export interface CheckedHost extends Omit<Responses['check'], 'states'> {
  readonly host: Host;
  /** The host's part of the plan, which is sent with every later request. */
  readonly body: Requests['undo'];
  /** The number of copies that are not in the target state. */
  readonly unfinished: number;
  /** The copies whose change has not begun. */
  readonly untouched: readonly CopyPlan[];
}

export interface CheckedCluster {
  readonly cluster: ClusterHosts;
  readonly metadata: readonly string[];
  /** In the order of the plan's nodes. */
  readonly checks: readonly HostOutcome<CheckedHost>[];
  readonly hosts: readonly CheckedHost[];
  /** Any error forbids every change. */
  readonly errors: readonly Problem[];
}

/**
 * Runs `work` on the plan's hosts, and then releases the locks that their checks have left.
 *
 * @throws InvalidInputError if the cluster lacks a node of the plan.
 */
export async function withPlanHosts<T>(
  controller: Controller,
  request: PlanRunRequest,
  work: (hosts: readonly Host[]) => Promise<T>,
): Promise<T> {
  const cluster = clusterOf(request);
  const nodes = withRaftDirectories(
    controller.disk,
    cluster.nodes,
    metadataPaths(controller, request),
  );
  const hosts = openHosts(controller, { ...cluster, nodes });
  try {
    return await work(hosts);
  } finally {
    await releaseLocks(hosts);
  }
}

/** A failure can be ignored, because an agent that loses its connection releases its locks. */
export async function releaseLocks(hosts: readonly Host[]): Promise<void> {
  const locked = hosts.filter((host) => host.lockState() === 'held');
  await Promise.allSettled(locked.map((host) => host.call(unlockProcedure, {})));
}

/** Without its lock, a host may have changed since its check. */
export function lostLocks(hosts: readonly Host[]): Problem[] {
  const message = 'the connection was lost after the check. Run the command again';
  return hosts
    .filter((host) => host.lockState() === 'lost')
    .map((host) => hostProblem(host, hostError(message)));
}

/** Unless the run is a dry run, each host stays locked after its check. */
export async function checkHosts(
  controller: Controller,
  request: PlanRunRequest,
  planHosts: readonly Host[],
): Promise<CheckedCluster> {
  const { plan, goal, apply, assumeUnused } = request;
  const cluster = clusterOf(request);
  const metadata = metadataPaths(controller, request);
  // The digests of the Raft directories cover the metadata of a plan that rebuilds them.
  const readsRaft =
    goal === 'apply' && !plan.raftGroups && metadata.length === 0 && cluster.hosts.size > 0;
  const items = planHosts.map((host, index) => {
    const quarantine = request.quarantine[host.isRemote ? 'remote' : 'local'];
    return {
      host,
      body: { id: plan.id, plan: itemAt(plan.nodes, index), quarantine, assumeUnused },
    };
  });
  const checks = await onEachHost(
    controller,
    { label: 'Checking' },
    items,
    async ({ host, body }) => {
      const { states, ...response } = await host.call(checkProcedure, {
        ...body,
        goal,
        dryRun: !apply,
        readsRaft,
      });
      const copies = changedCopies(body.plan);
      if (states.length !== copies.length) throw protocolError('the wrong number of copies');
      const target = goal === 'apply' ? 'after' : 'before';
      const all = [...states, response.raftProgress ?? target];
      const unfinished = all.filter((state) => state !== target).length;
      const untouched = copies.filter((_, index) => states[index] === 'before');
      return { ...response, host, body, unfinished, untouched };
    },
  );
  const hosts = valuesAmong(checks);
  const errors: Problem[] = problemsAmong(checks);
  if (goal === 'apply' && errors.length === 0) {
    const current = loadMetadata(controller, metadata, hosts);
    for (const { host, quarantine, volatileQuarantine, unfinished } of hosts)
      if (unfinished > 0)
        warnOfVolatileQuarantine(controller, host, quarantine, volatileQuarantine);
    warnOfLegalHolds(controller, current, hosts);
    errors.push(...refusals(request, current, hosts));
    if (errors.length === 0) errors.push(...splitBackups(controller, request, hosts));
  }
  if (goal === 'undo' && errors.some(({ code }) => code === 'ENOCOPY'))
    noteQuarantines(controller, request);
  return { cluster, metadata, checks, hosts, errors };
}

/** The plan supplies locations only for local nodes, and only if no cluster was given. */
export function clusterOf(request: PlanRunRequest): ClusterHosts {
  const { plan, path } = request;
  const { nodes, hosts } = underOldNames(request, plan.renamedNodes);
  const roots = plan.nodes.map(({ node, root, remote }) => {
    const location = nodes.find((one) => one.node === node);
    if (location) return location;
    if (nodes.length === 0 && !remote) return { node, root };
    throw new InvalidInputError(
      nodes.length === 0
        ? `${path}: expected --cluster FILE or a target HOST:PATH, which says how to reach ${node}`
        : `${path}: expected the cluster to have the plan's node ${node}`,
    );
  });
  const access = [...hosts].filter(([node]) => roots.some((one) => one.node === node));
  const newRoots = new Map(
    plan.nodes.flatMap(({ node, createsRoot, raft }) =>
      createsRoot && raft ? [[node, raft.owner]] : [],
    ),
  );
  return {
    nodes: roots,
    hosts: new Map(access),
    ignoreFormat: plan.options.ignoreFormat,
    newRoots,
  };
}

export function metadataPaths(
  { disk }: Controller,
  { plan, metadata, hasExplicitMetadata }: PlanRunRequest,
): readonly string[] {
  if (plan.raftGroups) return [];
  const { paths, explicit } = plan.metadata;
  const keepsOwn =
    explicit && !hasExplicitMetadata && paths.every((path) => pathExists(disk, path));
  return metadata.length === 0 || keepsOwn ? paths : metadata;
}

const VOLATILE = { memory: 'in memory', container: "in a container's writable layer" };

export type VolatileKind = keyof typeof VOLATILE;

export function warnOfVolatileQuarantine(
  { note }: Controller,
  host: Host,
  quarantine: string,
  kind: VolatileKind | null,
): void {
  if (kind)
    note(
      `Warning: on ${host.target.node}, the quarantine ${quarantine} is ${VOLATILE[kind]} and will not survive a restart. Put it on the volume.`,
    );
}

function warnOfLegalHolds(
  { note }: Controller,
  { snapshot }: ClusterMetadata,
  hosts: readonly CheckedHost[],
): void {
  const topics = hosts
    .flatMap(({ untouched }) => untouched)
    .flatMap((copy) => {
      const entry = snapshot?.byName.get(segmentOf(copy));
      return entry?.legalHold ? entry.topic : [];
    });
  for (const topic of new Set(topics))
    note(
      `Warning: topic ${topic} is under legal hold. Check that changing its files is permitted, and keep the quarantine.`,
    );
}

export function appliedPlaceOf(
  request: PlanRunRequest,
  {
    body: {
      plan: { node },
    },
    root,
    quarantine,
  }: CheckedHost,
): AppliedPlace {
  const access = clusterOf(request).hosts.get(node);
  const via = !access ? [] : 'ssh' in access ? [access.ssh] : [...access.exec];
  return { node, via, root, quarantine };
}

/** An undo reads one quarantine, so a plan must not be resumed with another. */
function splitBackups(
  { disk }: Controller,
  request: PlanRunRequest,
  hosts: readonly CheckedHost[],
): Problem[] {
  if (hosts.every(({ unfinished }) => unfinished === 0)) return [];
  const recorded = readAppliedPlaces(disk, request.path, request.plan.id) ?? [];
  return hosts
    .filter(({ lacksBackups }) => lacksBackups)
    .map((host) => {
      const place = appliedPlaceOf(request, host);
      const { node, quarantine } = place;
      const earlier = recorded.find(
        (one) => isSamePlace(one, place) && one.quarantine !== quarantine,
      );
      const advice = earlier
        ? `Resume with --quarantine ${shellWord(dirname(earlier.quarantine))}`
        : 'Resume with the quarantine of the first run';
      const message = `${node}: refused, the plan is partly applied, but its backups are not in ${quarantine}, so it could not be undone. ${advice}. If the backups are gone, create a new plan`;
      return { path: quarantine, code: 'ENOCOPY', message, exitCode: 4 };
    });
}

function noteQuarantines({ disk, note }: Controller, { path, plan }: PlanRunRequest): void {
  const places = readAppliedPlaces(disk, path, plan.id) ?? [];
  for (const quarantine of new Set(places.map((place) => dirname(place.quarantine))))
    note(`The plan was applied with the quarantine ${quarantine}.`);
}

/** The reasons not to apply the plan that no single host can see. */
function refusals(
  { plan, path, apply, confirmedVolumes }: PlanRunRequest,
  metadata: ClusterMetadata,
  hosts: readonly CheckedHost[],
): Problem[] {
  const refusal = (code: string, message: string): Problem => ({
    path,
    code,
    message,
    exitCode: 4,
  });
  if (!plan.raftGroups && metadataDigest(metadata) !== plan.metadata.sha256)
    return [refusal('EOUTDATED', `${path}: refused, the plan is stale: the metadata has changed`)];
  return hosts.flatMap(({ body, untouched, raftProgress }) => {
    const { node, root, volumeDoubt } = body.plan;
    if (
      !apply ||
      !volumeDoubt ||
      (untouched.length === 0 && raftProgress !== 'before') ||
      confirmedVolumes.includes(node)
    )
      return [];
    const finding =
      volumeDoubt === 'empty' ? 'is empty or missing' : 'seems to belong to another node';
    return refusal(
      'EWANTSYES',
      `${node}: refused, ${root} ${finding}. Check that the right volume is mounted, then add --confirm-volume ${node}`,
    );
  });
}
