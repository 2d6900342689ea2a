/*
 * Turns targets, named nodes and metadata options into a `Cluster`. A target is a log directory, a volume, a
 * directory of volumes, or one of these on another host.
 */
import { resolve } from 'node:path';
import { sentenceList } from '../../basics/counting.js';
import { parseOverrunPlan } from '../../documents/overrun-plan-document.js';
import { knownNodes, searchTarget } from '../../engine/cluster/describe-target.js';
import { readMetadata, readText } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { activityOn } from '../../engine/cluster/running-nodes.js';
import { foreignVolumeWarnings, requireOwnVolume } from '../../engine/cluster/volumes.js';
import {
  nameVolumes,
  namesakeOf,
  type Named,
  type TargetVolume,
} from '../../policy/volumes/name-volumes.js';
import type { Controller } from '../../remote/transport/host.js';
import { requireMatchingSegments } from './check-placement.js';
import { isRemote, localNodes, type Cluster } from './cluster.js';
import type { RemoteVolume } from './locate-targets.js';
import type { MetadataSearch } from './metadata-search.js';
import { chooseMetadata, type MetadataChoice } from './metadata-source.js';
import { labelOf, remoteTargetOf } from './remote-target.js';
import { swapMark } from '../../engine/raft/sibling-directories.js';
import type { NodeRename, PlanContents } from '../../policy/advice/plan/plan.js';
import { RaftReplays } from '../../engine/raft/raft-replays.js';
import type { Disk } from '../../disk/disk.js';
import {
  INTERRUPTED_PLAN,
  interruptedPlanOn,
  requireNoInterruptedPlan,
} from '../../engine/copies/plan-traces.js';
import { copyNamesIn } from '../../engine/copies/root-listing.js';
import { RefusedError } from '../../errors.js';
import { shortName } from '../../policy/volumes/host-names.js';
import { layoutNotes, hasOnlyUnusedCopies } from '../../policy/volumes/layout-notes.js';
import { withPeerDirectory } from '../../policy/volumes/peer-directories.js';
import {
  labelVolumes,
  misnamedVolumes,
  refuseSwappedRaft,
  type ClaimedVolume,
  type LabelledVolume,
} from '../../policy/volumes/swapped-raft.js';
import { applyGivenNames, withLogDirectories } from './given-nodes.js';

export interface ClusterSpec {
  /** The nodes, hosts and metadata that the options and the cluster file name. */
  readonly given: Cluster;
  /** The nodes are those of a cluster file, which lists only log directories. */
  readonly isFromFile?: boolean;
  readonly targets: readonly string[];
  /** `null` if the command does not take its metadata from Raft directories. */
  readonly search: MetadataSearch | null;
  /** The plan to apply or undo. Its nodes take the place of those in the metadata. */
  readonly plan?: PlanContents | undefined;
  /** The path of a saved batch. It supplies the node names if there is no metadata. */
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
export async function resolveCluster(resolver: Resolver, request: ClusterSpec): Promise<Cluster> {
  const { disk, note } = resolver;

  const found = await findTargetVolumes(resolver, request);
  const given = { ...request.given, nodes: found.otherNodes };
  const spec = { ...request, given };
  requireOwnVolumes(disk, spec, found.volumes);
  for (const text of layoutNotes(found.volumes)) note(text);

  // The metadata comes before the names, because it lists the nodes to which the volumes can belong.
  const replays = new RaftReplays();
  const source = chooseSource(resolver, spec, found, replays);
  const members = await expectedNodes(disk, spec, found, source, replays);

  const named = nameFoundVolumes(spec, found, members);
  const labelled = labelVolumes(named, { known: members, renames: renamesOf(spec) });
  await requireMatchingNames(resolver, labelled);
  for (const text of misleadingNames(labelled)) note(text);
  for (const text of assumedNames(named, members)) note(text);

  const cluster = {
    ...given,
    nodes: [...given.nodes, ...named.map((volume) => givenOrFound(volume, request))],
    hosts: new Map([...given.hosts, ...hostsOf(named)]),
    failedHosts: found.remote.failures,
    targets: found.targets.map((text) => targetOf(text, named)),
    hasOnlyUnusedCopies: given.nodes.length === 0 && hasOnlyUnusedCopies(found.volumes),
    metadata: source.metadata,
    metadataSource: source.metadataSource,
    snapshotFault: source.snapshotFault,
    replays,
  };

  const unconfirmed = unconfirmedVolumes(spec, labelled);
  if (unconfirmed.length < 2) return cluster;
  if (isRemote(cluster) || cluster.metadata.length === 0)
    return { ...cluster, unconfirmedVolumes: unconfirmed };

  await requireMatchingSegments(unconfirmed, readMetadata(disk, cluster.metadata, replays), {
    list: () =>
      Promise.all(unconfirmed.map(async ({ node, root }) => [node, await copyNamesIn(disk, root)])),
    isRunning: (volume) => activityOn(disk, volume) === 'running',
  });
  return cluster;
}

interface FoundVolumes {
  /** The distinct targets, without those on a lost host. */
  readonly targets: readonly string[];
  /** The remote volumes, and then the local ones. */
  readonly volumes: readonly Volume[];
  /** As their own directories describe them, without any help from peers or a plan. */
  readonly local: readonly Volume[];
  readonly remote: RemoteVolumes;
  /** The given nodes that are in no target, each with its log directory. */
  readonly otherNodes: readonly NodeRoot[];
}

/** Finds the volumes of the targets, without naming their nodes. */
export async function findTargetVolumes(
  resolver: Resolver,
  spec: ClusterSpec,
): Promise<FoundVolumes> {
  const { disk } = resolver;
  const texts = [...new Set(spec.targets)];
  const remote = await locateRemotely(resolver, texts, spec);

  const givenHere = spec.isFromFile ? [] : localNodes(spec.given);
  const inTargets: TargetVolume[] = [];
  for (const target of texts.filter((text) => !remoteTargetOf(disk, text))) {
    for (const volume of await searchTarget(disk, target))
      inTargets.push({ ...volume, target, host: null });
  }
  const { volumes: local, others } = applyGivenNames(disk, withoutRepeats(inTargets), givenHere);
  const described: Volume[] = [...remote.volumes, ...local];

  const resolved = withLogDirectories(disk, others, described);
  const otherNodes = spec.given.nodes.flatMap((entry) =>
    givenHere.includes(entry) ? (resolved[others.indexOf(entry)] ?? []) : entry,
  );

  // A volume that has lost its log directory takes that directory's name from its peers.
  const withData = described.filter(({ hasLog }) => hasLog);
  const volumes = described.map((volume) => {
    const peers = [...otherNodes, ...withData.filter((one) => one !== volume)];
    const completed = volume.isRootGiven ? volume : withPeerDirectory(volume, peers);
    return withPlannedOwner(completed, spec.plan);
  });

  const targets = texts.filter((text) => !remote.lostTargets.includes(text));
  return { targets, volumes, local, remote, otherNodes };
}

/**
 * Omits a target that another target has already found. Example: `v` does not find the empty disk `v/n3`, so the
 * advice names both. Once a plan has filled that disk, its undo still has both targets.
 */
function withoutRepeats<Found extends TargetVolume>(volumes: readonly Found[]): Found[] {
  const placeOf = ({ host, root }: Found) => (host === null ? resolve(root) : `${host}:${root}`);
  const nested = volumes.filter(({ isNested, owner }) => isNested && owner !== null);
  const places = new Set(nested.map(placeOf));
  return volumes.filter((volume) => volume.isNested || !places.has(placeOf(volume)));
}

/**
 * `--node` replaces a guess, but not the name in a volume's Raft state. A plan checks its volumes itself.
 *
 * @throws InvalidInputError
 */
function requireOwnVolumes(disk: Disk, spec: ClusterSpec, volumes: readonly Volume[]): void {
  if (spec.plan) return;
  for (const { givenName: node, root, planNodes } of volumes) {
    if (node === undefined || planNodes) continue;

    const formerName = spec.renames?.find(({ to }) => to === node)?.from;
    requireOwnVolume(disk, { node, root }, formerName);
  }
}

/** Chooses between the metadata files and the Raft state, if the command can use either. */
function chooseSource(
  { disk, note }: Resolver,
  spec: ClusterSpec,
  { volumes, local, remote }: FoundVolumes,
  replays: RaftReplays,
): MetadataChoice {
  const { given } = spec;
  const search = usableSearch(disk, spec, volumes);
  if (!search) return given;

  // If any node is remote, the hosts read their own Raft state later.
  const hasHosts = isRemote(given) || remote.volumes.length > 0 || remote.failures.length > 0;
  if (hasHosts) return chooseMetadata({ disk, note, replays }, given, search, null);

  for (const warning of foreignVolumeWarnings(disk, given.nodes)) note(warning);
  return chooseMetadata({ disk, note, replays }, given, search, local);
}

/** The nodes to which the volumes can belong: those of a plan, or else those of the metadata or a saved batch. */
async function expectedNodes(
  disk: Disk,
  spec: ClusterSpec,
  { volumes, local, remote }: FoundVolumes,
  { metadata, metadataSource }: MetadataChoice,
  replays: RaftReplays,
): Promise<string[]> {
  if (volumes.length === 0) return [];

  // The marker of an interrupted plan lists the nodes too.
  const marked = volumes.find(({ planNodes }) => planNodes?.length);
  const planned = spec.plan?.nodes.map(({ node }) => node) ?? marked?.planNodes;
  if (planned) return [...new Set(planned)];

  const listed =
    metadata.length > 0 ? readMetadata(disk, metadata, replays).nodes : batchNodes(disk, spec);
  const areAllOwned = volumes.every(({ owner }) => owner !== null);
  if (metadataSource === 'volumes' || areAllOwned) return [...new Set(listed)];

  // A metadata file omits the members that have no replica. The Raft state of the other volumes has them.
  const owned = local.filter(({ owner }) => owner !== null);
  const localMembers = owned.flatMap(({ root }) => knownNodes(disk, root));
  const remoteMembers = await remote.knownNodes();
  return [...new Set([...listed, ...localMembers, ...remoteMembers])];
}

function renamesOf({ plan, renames }: ClusterSpec): ClusterSpec['renames'] {
  return plan?.renamedNodes ?? renames;
}

function nameFoundVolumes(
  spec: ClusterSpec,
  { volumes, remote }: FoundVolumes,
  members: readonly string[],
): Named<Volume>[] {
  const { given, invents = false, without = [] } = spec;
  return nameVolumes(volumes, {
    known: members,
    taken: [...given.nodes.map(({ node }) => node), ...without],
    invents,
    renames: renamesOf(spec),
    isComplete: remote.failures.length === 0 && remote.lostTargets.length === 0,
  });
}

function rootOf({ node, root }: NodeRoot): NodeRoot {
  return { node, root };
}

/** Keeps the Raft directories of a given node. */
function givenOrFound(volume: Named<Volume>, { given }: ClusterSpec): NodeRoot {
  return { ...given.nodes.find(({ node }) => node === volume.givenName), ...rootOf(volume) };
}

function targetOf(text: string, named: readonly Named<Volume>[]): Cluster['targets'][number] {
  const volumes = named.filter(({ target }) => target === text);
  const overrides = volumes.filter(({ givenName }) => givenName !== undefined).map(rootOf);
  return { text, nodes: volumes.map(rootOf), overrides };
}

/** How to reach each remote node. */
function hostsOf(volumes: readonly Named<Volume>[]): Cluster['hosts'] {
  const hosts = new Map<string, RemoteVolume['access']>();
  for (const { node, access } of volumes) {
    if (access) hosts.set(node, access);
  }
  return hosts;
}

function batchNodes(disk: Disk, { batch }: ClusterSpec): readonly string[] {
  if (batch === undefined) return [];
  return parseOverrunPlan({ name: batch, text: readText(disk, batch) }).nodes;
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
  for (const { host, interruption } of volumes) {
    if (interruption === undefined) continue;

    const message = host === null ? interruption : `${host}:${interruption}`;
    throw new RefusedError(INTERRUPTED_PLAN, message);
  }
  return search;
}

/** Once a plan has begun to change `ra/`, the names of the directories there no longer identify the node. */
function withPlannedOwner(volume: Volume, plan: PlanContents | undefined): Volume {
  const [owner, rival] = (plan?.nodes ?? []).filter(({ node, raft }) => {
    const uids = raft?.newName === undefined ? [] : (raft.after?.directories ?? []);
    return volume.marks?.some((mark) => mark === swapMark(node) || uids.includes(mark));
  });

  const hasSingleOwner = owner !== undefined && rival === undefined;
  return hasSingleOwner ? { ...volume, owner: owner.node } : volume;
}

interface RemoteVolumes {
  readonly volumes: readonly Volume[];
  readonly failures: Cluster['failedHosts'];
  /** The targets on failed hosts that the operator has declared lost. */
  readonly lostTargets: readonly string[];
  /** Asks the hosts for the members in their Raft state. */
  readonly knownNodes: () => Promise<readonly string[]>;
}

/**
 * A target whose host fails and is declared lost counts as omitted. With `n1 n2 n3:/data --without n3`, the
 * cluster is local, and the suggested `apply` command does not contact n3.
 */
async function locateRemotely(
  resolver: Resolver,
  texts: readonly string[],
  { given, without = [] }: ClusterSpec,
): Promise<RemoteVolumes> {
  const targets = texts.flatMap((text) => remoteTargetOf(resolver.disk, text) ?? []);
  if (targets.length === 0) {
    return { volumes: [], failures: [], lostTargets: [], knownNodes: () => Promise.resolve([]) };
  }

  const { locateTargets, remoteKnownNodes } = await import('./locate-targets.js');
  const controller = await resolver.controller();
  const hasOtherVolumes = targets.length < texts.length || given.nodes.length > 0;
  const { volumes, failures } = await locateTargets(controller, targets, hasOtherVolumes);

  const lost = failures.filter(({ name }) => without.some((node) => isHostOf(node, name)));
  const lostTargets = targets.filter((target) =>
    lost.some(({ name, problem }) => name === labelOf(target) && problem.path === target.path),
  );
  return {
    volumes: withoutRepeats(volumes),
    failures: failures.filter((failure) => !lost.includes(failure)),
    lostTargets: lostTargets.map(({ text }) => text),
    knownNodes: () => remoteKnownNodes(controller, volumes),
  };
}

/** Either part of a node's name can name its host: `malachi@n3` and `n3@127.0.0.1` both match `root@n3`. */
function isHostOf(node: string, host: string): boolean {
  return [shortName(node), node.split('@')[0]].includes(shortName(host));
}

/** @throws InvalidInputError if the names of stopped nodes' volumes suggest that their Raft directories are swapped. */
async function requireMatchingNames(
  resolver: Resolver,
  volumes: readonly LabelledVolume<Named<Volume>>[],
): Promise<void> {
  // An interrupted plan may be renaming the nodes. It allows no start and no other change.
  if (volumes.some(({ planNodes }) => planNodes)) return;

  const misnamed = misnamedVolumes(volumes);
  if (misnamed.length === 0) return;

  // A running node shows which volume it uses, whatever that volume is called.
  const activities = await Promise.all(misnamed.map((volume) => activityOf(resolver, volume)));
  if (!activities.includes('running')) throw refuseSwappedRaft(misnamed, 'names');
}

async function activityOf({ disk, controller }: Resolver, { node, root, access }: Named<Volume>) {
  if (!access) return activityOn(disk, { node, root });

  const { remoteActivity } = await import('./locate-targets.js');
  return remoteActivity(await controller(), { node, root }, access);
}

/** A plan identifies its volumes by their files, and an interrupted one has copied only some segments. */
function unconfirmedVolumes(
  { plan }: ClusterSpec,
  volumes: readonly LabelledVolume<Named<Volume>>[],
): ClaimedVolume[] {
  if (plan || volumes.some(({ planNodes }) => planNodes)) return [];

  return volumes
    .filter(({ node, namesake }) => namesake !== node)
    .map(({ node, owner, host, path, root }) => ({ node, owner, host, path, root }));
}

/** Warns of each directory that is named after one node, but has the Raft state of another. */
function misleadingNames(volumes: readonly LabelledVolume<Named<Volume>>[]): string[] {
  const warnings: string[] = [];
  for (const { path, host, owner, isNested, namesake } of volumes) {
    const isMisleading = isNested && owner !== null && namesake !== undefined && namesake !== owner;
    if (!isMisleading) continue;

    const place = host === null ? path : `${host}:${path}`;
    warnings.push(
      `Warning: ${place} is named after ${namesake}, but has the Raft directory of ${owner}. If ${namesake} uses this volume, it has no Raft state: replace the targets with a --node for each node.`,
    );
  }
  return warnings;
}

/** Reports the names that no Raft directory confirms: one note for each remote volume, and one for all local ones. */
function assumedNames(volumes: readonly Named<Volume>[], members: readonly string[]): string[] {
  const unowned = volumes.filter(({ owner }) => owner === null);
  const assumed = unowned.filter(({ givenName }) => givenName === undefined);

  const notes: string[] = [];
  for (const { target, host, path, isNested, node } of assumed) {
    if (host === null) continue;

    const place = isNested ? `${host}:${path}` : target;
    notes.push(`Assuming that ${place} belongs to ${node}. It has no Raft state.`);
  }

  // The metadata confirms the names if it lists exactly the nodes that the directories are named after.
  const isConfirmed =
    unowned.length === members.length &&
    assumed.every(({ node, directoryNames }) => namesakeOf(directoryNames[0], members) === node);
  const localNames = assumed.filter(({ host }) => host === null).map(({ node }) => node);
  if (localNames.length > 0 && !isConfirmed) {
    const noun = localNames.length === 1 ? 'name' : 'names';
    notes.push(`Assuming node ${noun} ${sentenceList(localNames)}. Override with --node NAME=DIR.`);
  }
  return notes;
}
