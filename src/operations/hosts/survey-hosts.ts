/* Collects what a diagnosis needs from every host, in one round trip each. */
import { join } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { writeFully } from '../../disk/durable.js';
import { InvalidInputError, MultipleErrors } from '../../errors.js';
import { newHashKey } from '../../format/digest/keyed-hash.js';
import type { DiagnoseRequest, HostFacts, SurveyScope } from '../diagnose/survey.js';
import { algorithmOf } from '../../policy/segment/digests/range-hash.js';
import type { Requests, Responses } from '../../remote/messages.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import {
  onEveryHost,
  onReachableHosts,
  openHosts,
  type ClusterHosts,
  type HostFailure,
} from '../../remote/transport/hosts.js';
import { selectUnread, type ReadingShortcuts, type UnreadSelection } from './unread-segments.js';
import { loadMetadata, type ClusterMetadata } from './cluster-metadata.js';
import { protocolError } from '../../remote/transport/frames.js';
import { shortName } from '../../policy/volumes/host-names.js';
import { inventoryProcedure, namesProcedure } from '../../remote/agent/handlers.js';
import { INTERRUPTED_PLAN } from '../../engine/copies/plan-traces.js';
import { requireMatchingSegments } from '../cluster/check-placement.js';
import { isRemote, type Cluster } from '../cluster/cluster.js';
import { withScratch } from '../plan/scratch.js';
import { digestOnHosts } from './digest-hosts.js';

/** Like a request to `diagnose`, but the nodes in `hosts` are on other machines. */
export interface ClusterRequest
  extends
    Omit<DiagnoseRequest, 'hosts'>,
    Pick<ClusterHosts, 'hosts' | 'newRoots' | 'newNames'>,
    Pick<Cluster, 'unconfirmedVolumes'>,
    ReadingShortcuts {
  /** A volume without a log directory is an error instead of a finding. */
  readonly requiresRoots?: boolean;
  /** Hosts that have already failed and were not declared lost. If this is set, further failures are reported instead of thrown. */
  readonly failedHosts?: readonly HostFailure[] | undefined;
  /** Repeats a survey that took inventories. This one takes them too, even if only local nodes responded. */
  readonly isResurvey?: boolean;
}

export type SurveyedHost = Responses['inventory'] & { readonly host: Host };

export interface HostSurvey {
  readonly hosts: readonly SurveyedHost[];
  readonly metadata: ClusterMetadata;
  /** Diagnoses the cluster. Valid while the scratch directory exists. */
  readonly request: DiagnoseRequest;
  readonly unread?: UnreadSelection | undefined;
}

/**
 * If any node is remote, every node is described by an inventory. Otherwise the diagnosis reads the
 * log directories itself.
 *
 * @param scratch receives the inventories.
 * @param stamps whether to fingerprint each log directory before scanning it. A plan needs this.
 * @param scope limits a repeated survey.
 * @throws MultipleErrors if hosts fail; InvalidInputError.
 */
export async function surveyHosts(
  controller: Controller,
  { hosts: access, failedHosts, isResurvey = false, ...request }: ClusterRequest,
  scratch: string,
  stamps: boolean,
  scope?: SurveyScope,
): Promise<HostSurvey> {
  const { disk } = controller;
  const hasHosts = isResurvey || isRemote({ hosts: access, failedHosts });
  if (request.inventories?.length)
    throw new InvalidInputError(
      '--inventory: cannot be combined with --plan-out, --quick or remote hosts. List every node under "nodes" and "hosts" in a cluster file',
    );
  // The operator has declared these hosts lost.
  const nodes = request.nodes.filter(({ node }) => !hasHosts || !request.without?.includes(node));
  const items = openHosts(controller, { ...request, nodes, hosts: access }).map((host, index) => ({
    host,
    inventory: join(scratch, `inventory-${index}.json`),
  }));
  const hashing = request.md5 === true || scope?.exact?.length ? {} : { key: newHashKey() };
  const failures = [...(failedHosts ?? [])];
  const survey = async (some: typeof items, body: Requests['inventory']) => {
    const phase = { label: body.records ? 'Scanning' : 'Listing' };
    const outcome = await onReachableHosts(controller, phase, some, async (item) => ({
      ...(await takeInventory(disk, item, body)),
      ...item,
    }));
    requireTolerable(outcome.failures, failedHosts !== undefined && hasHosts);
    failures.push(...outcome.failures);
    return outcome.values;
  };
  // Which segments need no reading depends on the metadata, so the records then take a second request.
  const hasShortcut = !scope && (request.quick === true || request.applied?.recheck !== undefined);
  const readsRaft = hasHosts && !request.plannedRaft;
  const mayLackRoot = request.requiresRoots !== true && nodes.length > 1;
  const records = { records: hasHosts, ...hashing, ...scope };
  const hosts = await survey(items, {
    readsRaft,
    stamps,
    mayLackRoot,
    ...(hasShortcut ? { records: false, measures: true } : records),
  });
  requireSeparateVolumes(hosts);
  noteOtherHostNames(controller, hosts);
  const use = { localNodes: hasHosts ? [] : nodes, listsFaults: !scope && !request.requiresRoots };
  const metadata = loadMetadata(controller, request, hosts, use);
  const { snapshot } = metadata.state;
  if (!isResurvey) await checkPlacement(controller, request, hosts, snapshot);
  const unread =
    hasShortcut && snapshot ? selectUnread(controller, request, hosts, snapshot) : undefined;
  const rest = { ...records, readsRaft: false, stamps: false, except: [...(unread?.names ?? [])] };
  const scanned =
    hasShortcut && hasHosts
      ? await survey(
          hosts.map(({ host, inventory }) => ({ host, inventory })),
          { ...rest, mayLackRoot },
        )
      : hosts;
  const remote = hasHosts && {
    nodes: [],
    inventories: scanned.flatMap(({ inventory, volume }) =>
      volume.log === 'absent' ? [] : inventory,
    ),
    hosts: { ...factsOf(hosts, metadata, access), algorithm: algorithmOf(hashing), failures },
  };
  return {
    hosts,
    metadata,
    unread,
    request: { ...request, ...remote, unread, metadata: metadata.paths, state: metadata.state },
  };
}

/** Returns the survey's request, extended so that a diagnosis can read segments on other hosts again. */
export function withResurvey(
  controller: Controller,
  cluster: ClusterRequest,
  { request, hosts }: HostSurvey,
): DiagnoseRequest {
  if (!isRemote(cluster)) return request;
  const targets = hosts.map(({ host }) => host.target);
  // The first survey has already printed the notes about the metadata.
  const silent = { ...controller, note: () => undefined };
  const resurvey: DiagnoseRequest['resurvey'] = ({ node: only, ...scope }, use) =>
    withScratch(controller, null, async (scratch) => {
      const nodes = targets.filter(({ node }) => only === undefined || node === only);
      const metadata = scope.readsRaft ? cluster.metadata : [];
      const again = { ...cluster, nodes, failedHosts: undefined, isResurvey: true, metadata };
      return use((await surveyHosts(silent, again, scratch, false, scope)).request);
    });
  return {
    ...request,
    resurvey,
    digestOnHosts: (parts) => digestOnHosts(controller, hosts, parts),
  };
}

function checkPlacement(
  controller: Controller,
  { unconfirmedVolumes = [] }: Pick<ClusterRequest, 'unconfirmedVolumes'>,
  surveyed: readonly SurveyedHost[],
  snapshot: Snapshot | null,
): Promise<void> {
  const hosts = surveyed.filter(({ host }) =>
    unconfirmedVolumes.some(({ node }) => node === host.target.node),
  );
  return requireMatchingSegments(unconfirmedVolumes, snapshot, {
    list: () =>
      onEveryHost(controller, { label: 'Listing' }, hosts, async ({ host }) => [
        host.target.node,
        await host.call(namesProcedure, {}),
      ]),
    isRunning: ({ node }) =>
      hosts.some(({ host, activity }) => host.target.node === node && activity === 'running'),
  });
}

/** An interrupted plan is no failure of one host, so it always ends the survey. */
function requireTolerable(failures: readonly HostFailure[], reportsFailures: boolean): void {
  const problems = failures.map(({ problem }) => problem);
  if (problems.some(({ code }) => !reportsFailures || code === INTERRUPTED_PLAN))
    throw new MultipleErrors(problems);
}

/** Saves the host's record inventory, if one is requested, as the file `inventory`. */
async function takeInventory(
  disk: Disk,
  { host, inventory }: { readonly host: Host; readonly inventory: string },
  body: Requests['inventory'],
): Promise<Responses['inventory']> {
  if (!body.records) return host.call(inventoryProcedure, body);
  const fd = disk.open(inventory, 'create');
  let position = 0;
  const receive = (bytes: Uint8Array): void => {
    if (position === 0 && !/^\s*\{/.test(Buffer.from(bytes.subarray(0, 16)).toString()))
      throw protocolError('the response is not an inventory');
    writeFully(disk, fd, bytes, position);
    position += bytes.length;
  };
  const restart = (): void => disk.truncate(fd, (position = 0));
  try {
    return await host.call(inventoryProcedure, body, { receive, restart });
  } finally {
    disk.close(fd);
  }
}

/** A node finds its Raft state by its name, which normally contains the name of its host. */
function noteOtherHostNames({ note }: Controller, hosts: readonly SurveyedHost[]): void {
  const moved = hosts.flatMap(({ host: { name, target }, hostname, volume }) =>
    volume.raft === 'present' &&
    target.newName === undefined &&
    [name, hostname].every((one) => shortName(one) !== shortName(target.node))
      ? `${target.node} (on ${name})`
      : [],
  );
  if (moved.length > 0)
    note(
      `The Raft state belongs to ${sentenceList(moved)}. A node finds its state only under that name, whatever its host is called. If a node's name has changed, plan with --rename-node OLD=NEW.`,
    );
}

/** One directory counted twice would hide a replica that was never checked. */
export function requireSeparateVolumes(hosts: readonly SurveyedHost[]): void {
  for (const [first, second] of Map.groupBy(hosts, ({ identity }) => identity).values()) {
    if (first && second)
      throw new InvalidInputError(
        `${second.host.target.node}: expected a separate log directory, found the directory of ${first.host.target.node} on the same host. Correct the cluster file`,
      );
  }
}

function factsOf(
  hosts: readonly SurveyedHost[],
  { raftNodes }: ClusterMetadata,
  access: ClusterRequest['hosts'],
): Omit<HostFacts, 'algorithm' | 'failures'> {
  return {
    activities: new Map(hosts.map(({ host, activity }) => [host.target.node, activity])),
    sshNodes: [...access].flatMap(([node, way]) => ('ssh' in way ? node : [])),
    volumes: hosts.map(({ host, volume }) => ({
      ...volume,
      node: host.target.node,
      isRemote: host.isRemote,
    })),
    raftNodes,
  };
}
