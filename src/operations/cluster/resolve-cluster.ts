/*
 * Turns targets, named nodes and metadata options into a `Cluster`. A target is a log directory, a volume, a
 * directory of volumes, or one of these on another host.
 */
import { sentenceList } from '../../basics/counting.js';
import { parseOverrunPlan } from '../../control-plane/overrun-plan-document.js';
import { describeTarget, knownNodes } from '../../engine/cluster/describe-target.js';
import { readMetadata, readText } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { foreignVolumeWarnings } from '../../engine/cluster/volumes.js';
import {
  nameVolumes,
  namesakeOf,
  type Named,
  type TargetVolume,
} from '../../policy/naming/name-volumes.js';
import type { Controller } from '../../remote/transport/host.js';
import { isRemote, localNodes, type Cluster } from './cluster.js';
import type { RemoteVolume } from './locate-targets.js';
import type { MetadataSearch } from './metadata-search.js';
import { chooseMetadata } from './metadata-source.js';
import { labelOf, remoteTargetOf } from './remote-target.js';
import { swapMark } from '../../engine/raft/sibling-directories.js';
import type { NodeRename, PlanContents } from '../../policy/plan/plan.js';
import { RaftReplays } from '../../engine/raft/raft-replays.js';
import type { Disk } from '../../disk/disk.js';
import {
  INTERRUPTED_PLAN,
  interruptedPlanOn,
  requireNoInterruptedPlan,
} from '../../engine/copies/plan-traces.js';
import { RefusedError } from '../../errors.js';
import { shortName } from '../../policy/naming/host-names.js';
import { layoutNotes, hasOnlyUnusedCopies } from '../../policy/naming/layout-notes.js';
import { withPeerDirectory } from '../../policy/naming/peer-directories.js';

export interface ClusterSpec {
  /** The nodes, hosts and metadata that the options and the cluster file name. */
  readonly given: Cluster;
  readonly targets: readonly string[];
  /** `null` if the command does not take its metadata from Raft directories. */
  readonly search: MetadataSearch | null;
  /** The plan to apply or undo. Its nodes take the place of those in the metadata. */
  readonly plan?: PlanContents | undefined;
  /** The path of a saved batch. Its nodes take the place of those in the metadata, if there is none. */
  readonly batch?: string | undefined;
  /** The renames of the plan to create. */
  readonly renames?: readonly NodeRename[] | undefined;
  /** Raft state will be written for the nodes, so a volume that nothing names still gets a full node name. */
  readonly invents?: boolean;
  /** Nodes that the operator has declared lost. */
  readonly without?: readonly string[] | undefined;
}

export interface Resolver extends Pick<Controller, 'disk' | 'note'> {
  /** Called only if a target is remote. */
  readonly controller: () => Promise<Controller>;
}

type Volume = TargetVolume & Partial<Pick<RemoteVolume, 'access'>>;

/** @throws InvalidInputError if a target or a node name is unusable; MultipleErrors if only failed hosts are left. */
export async function resolveCluster(resolver: Resolver, spec: ClusterSpec): Promise<Cluster> {
  const { disk } = resolver;
  const { given, plan, without = [] } = spec;
  const texts = [...new Set(spec.targets)];
  const remote = await locateRemotely(resolver, texts, spec);
  const local = texts
    .filter((target) => !remoteTargetOf(disk, target))
    .flatMap((target) =>
      describeTarget(disk, target).map((one) => ({ ...one, target, host: null })),
    );
  const found: Volume[] = [...remote.volumes, ...local];
  const peersOf = (volume: Volume) => [
    ...given.nodes,
    ...found.filter((other) => other !== volume && other.hasLog),
  ];
  const volumes = found.map((volume) =>
    withPlannedOwner(withPeerDirectory(volume, peersOf(volume)), plan),
  );
  layoutNotes(volumes).forEach(resolver.note);
  const search = usableSearch(disk, spec, volumes);
  const marked = volumes.find(({ planNodes }) => planNodes?.length);
  const plannedNodes = plan?.nodes.map(({ node }) => node) ?? marked?.planNodes;
  const hasHosts = isRemote(given) || remote.volumes.length > 0 || remote.failures.length > 0;
  if (search && !hasHosts) foreignVolumeWarnings(disk, given.nodes).forEach(resolver.note);
  const replays = new RaftReplays();
  const services = { disk, note: resolver.note, replays };
  const source = search ? chooseMetadata(services, given, search, hasHosts ? null : local) : given;
  const { metadata, metadataSource } = source;
  const listKnown = async (): Promise<readonly string[]> => {
    const listed =
      metadata.length > 0
        ? [...readMetadata(disk, metadata, replays).nodes]
        : batchNodes(disk, spec);
    if (metadataSource === 'volumes' || volumes.every(({ owner }) => owner !== null)) return listed;
    // A metadata file omits the members that have no replica.
    const owned = local.filter(({ owner }) => owner !== null);
    const members = owned.flatMap(({ root }) => knownNodes(disk, root));
    return [...listed, ...members, ...(await remote.knownNodes())];
  };
  const members = volumes.length > 0 ? [...new Set(plannedNodes ?? (await listKnown()))] : [];
  const named = nameVolumes(volumes, {
    known: members,
    taken: [...given.nodes.map(({ node }) => node), ...without],
    invents: spec.invents === true,
    renames: plan?.renamedNodes ?? spec.renames,
    isComplete: remote.failures.length + remote.lostTargets.length === 0,
  });
  noteNames(resolver, named, members);
  const rootOf = ({ node, root }: NodeRoot): NodeRoot => ({ node, root });
  const reached = named.flatMap(({ node, access }) => (access ? [[node, access] as const] : []));
  return {
    ...given,
    nodes: [...given.nodes, ...named.map(rootOf)],
    hosts: new Map([...given.hosts, ...reached]),
    failedHosts: remote.failures,
    targets: texts
      .filter((text) => !remote.lostTargets.includes(text))
      .map((text) => ({
        text,
        nodes: named.filter(({ target }) => target === text).map(rootOf),
      })),
    hasOnlyUnusedCopies: given.nodes.length === 0 && hasOnlyUnusedCopies(volumes),
    metadata,
    metadataSource,
    isMetadataStale: source.isMetadataStale === true,
    replays,
  };
}

function batchNodes(disk: Disk, { batch }: ClusterSpec): readonly string[] {
  return batch === undefined
    ? []
    : parseOverrunPlan({ name: batch, text: readText(disk, batch) }).nodes;
}

/**
 * The Raft state is not read while a plan is half applied. A diagnosis reports that state by itself.
 *
 * @throws RefusedError `EPLANSTOPPED` if any other command has no metadata without it.
 */
function usableSearch(
  disk: Disk,
  { given, search }: ClusterSpec,
  volumes: readonly Volume[],
): MetadataSearch | null {
  if (!search) return null;
  const places = localNodes(given);
  if (search.listsFaults) {
    const isInterrupted =
      volumes.some(({ planNodes }) => planNodes) ||
      places.some((place) => interruptedPlanOn(disk, place, 'cluster'));
    return isInterrupted ? null : search;
  }
  if (given.metadata.length > 0) return search;
  for (const place of places) requireNoInterruptedPlan(disk, place);
  for (const { host, interruption } of volumes)
    if (interruption !== undefined)
      throw new RefusedError(
        INTERRUPTED_PLAN,
        host === null ? interruption : `${host}:${interruption}`,
      );
  return search;
}

/** Once a plan has begun to change `ra/`, the names of the directories there no longer identify the node. */
function withPlannedOwner(volume: Volume, plan: PlanContents | undefined): Volume {
  const [owner, rival] = (plan?.nodes ?? []).filter(({ node, raft }) => {
    const uids = raft?.newName === undefined ? [] : (raft.after?.directories ?? []);
    return volume.marks?.some((mark) => mark === swapMark(node) || uids.includes(mark));
  });
  return owner && !rival ? { ...volume, owner: owner.node } : volume;
}

/**
 * A target whose host fails and is declared lost counts as omitted. With `n1 n2 n3:/data --without n3`, the
 * cluster is local, and the suggested `apply` command does not contact n3.
 */
async function locateRemotely(
  resolver: Resolver,
  texts: readonly string[],
  { given, without = [] }: ClusterSpec,
) {
  const targets = texts.flatMap((text) => remoteTargetOf(resolver.disk, text) ?? []);
  if (targets.length === 0)
    return {
      volumes: [],
      failures: [],
      lostTargets: [] as string[],
      knownNodes: () => Promise.resolve([]),
    };
  const { locateTargets, remoteKnownNodes } = await import('./locate-targets.js');
  const controller = await resolver.controller();
  const hasOtherVolumes = targets.length < texts.length || given.nodes.length > 0;
  const { volumes, failures } = await locateTargets(controller, targets, hasOtherVolumes);
  const lost = failures.filter(({ name }) => without.some((node) => isHostOf(node, name)));
  const lostTargets = targets.filter((target) =>
    lost.some(({ name, problem }) => name === labelOf(target) && problem.path === target.path),
  );
  return {
    volumes,
    failures: failures.filter((failure) => !lost.includes(failure)),
    lostTargets: lostTargets.map(({ text }) => text),
    knownNodes: () => remoteKnownNodes(controller, volumes),
  };
}

/** Either part of a node's name can name its host: `malachi@n3` and `n3@127.0.0.1` both match `root@n3`. */
function isHostOf(node: string, host: string): boolean {
  return [shortName(node), node.split('@')[0]].includes(shortName(host));
}

/** Reports unconfirmed names, and directories that are named after another node. */
function noteNames(
  { note }: Resolver,
  volumes: readonly Named<Volume>[],
  members: readonly string[],
): void {
  const nodes = [...new Set([...members, ...volumes.map(({ node }) => node)])];
  for (const { path, host, owner, isNested, directoryNames } of volumes) {
    const namesake = namesakeOf(directoryNames[0], nodes);
    if (isNested && owner !== null && namesake !== undefined && namesake !== owner)
      note(
        `Warning: ${host === null ? '' : `${host}:`}${path} is named after ${namesake}, but has the Raft directory of ${owner}. If ${namesake} uses this volume, it has no Raft state: name the volumes with --node.`,
      );
  }
  const assumed = volumes.filter(({ owner }) => owner === null);
  for (const { target, host, path, isNested, node } of assumed)
    if (host !== null)
      note(
        `Assuming that ${isNested ? `${host}:${path}` : target} belongs to ${node}. It has no Raft state.`,
      );
  // The metadata confirms the names if it lists exactly the nodes that the directories are named after.
  const isConfirmed =
    assumed.length === members.length &&
    assumed.every(({ node, directoryNames }) => namesakeOf(directoryNames[0], members) === node);
  const names = assumed.flatMap(({ host, node }) => (host === null && !isConfirmed ? node : []));
  if (names.length > 0)
    note(
      `Assuming node ${names.length === 1 ? 'name' : 'names'} ${sentenceList(names)}. Override with --node NAME=LOG_DIR.`,
    );
}
