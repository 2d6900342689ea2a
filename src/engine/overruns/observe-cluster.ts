/* Supplies facts about the files and the processes of the nodes, whether they are local or on other hosts. */
import type { NodeCopies } from '../../documents/inventory.js';
import type { Disk } from '../../disk/disk.js';
import { evidenceOf, type SealEvidence } from '../../policy/metadata/authorize.js';
import { isOwnMetadata } from '../../policy/metadata/contradictions.js';
import { possiblyNewerSegments } from '../../policy/metadata/inventoried-segments.js';
import { situationOf, type Situation } from '../../policy/nodes/rejoin/situation.js';
import { withLocalFiles } from '../cluster/cluster-files.js';
import type { ClusterState } from '../cluster/cluster-state.js';
import { activityOn, observeNodes, situationFacts } from '../cluster/running-nodes.js';
import type { RootListing } from '../copies/root-listing.js';
import type { OverrunInputs } from './overrun-inputs.js';

export interface ListedCluster {
  readonly state: ClusterState;
  /** The log directories of the local nodes. */
  readonly listings: ReadonlyMap<string, RootListing>;
  /** The measured nodes, including other hosts and inventories. */
  readonly supplied?: readonly NodeCopies[];
  /** The nodes of the inventories, with all of their copies whatever `--segment` selects. */
  readonly inventoried?: readonly NodeCopies[];
}

/**
 * Calls `decide` with the evidence: the metadata, the nodes' own Raft state, and facts about their files.
 * `decide` must be pure. For remote nodes, it runs again each time that it has asked for facts that the hosts must supply.
 */
export function withEvidence<T>(
  disk: Disk,
  { remoteMeasurement, nodes, trustMetadata, partial }: OverrunInputs,
  { state, listings, supplied = [], inventoried = [] }: ListedCluster,
  decide: (evidence: SealEvidence) => T | Promise<T>,
): Promise<T> {
  const withFiles = remoteMeasurement?.withFiles ?? withLocalFiles(disk, nodes, listings);
  const unmountedElsewhere = supplied.flatMap((one) => (one.looksUnmounted ? one.node : []));

  return withFiles((files) => {
    // `--partial` accepts the risk of a replica that cannot be read.
    const unmountedNodes = partial ? [] : [...(files.unmountedNodes ?? []), ...unmountedElsewhere];
    const newer = state.snapshot ? possiblyNewerSegments(state.snapshot, inventoried, files) : [];
    const segments = files.segments.concat(newer);
    return decide(evidenceOf(state, { ...files, segments, unmountedNodes }, trustMetadata));
  });
}

/** Which of the given nodes run, and whether they can commit. */
export function observeSituation(
  disk: Disk,
  { remoteMeasurement, nodes }: OverrunInputs,
  state: ClusterState,
): Situation {
  const activities = remoteMeasurement?.activities ?? observeNodes(disk, nodes);

  // The given nodes can serve without the others, as they do after the loss of a host.
  return situationOf({ ...situationFacts(state, activities), replicas: [] });
}

/**
 * Returns the running nodes, whose normal work can look like a fault until a second reading. They are `peers` while a
 * node is stopped and a majority serves. If the metadata is a snapshot, returns only such peers.
 */
export function runningAndPeers(
  disk: Disk,
  inputs: OverrunInputs,
  state: ClusterState,
): Record<'running' | 'peers', readonly string[]> {
  const isOwn = isOwnMetadata(state);
  if (!isOwn && state.own.kind !== 'majority') return { running: [], peers: [] };

  const { kind, running } = observeSituation(disk, inputs, state);
  const peers = kind === 'serving' ? running : [];
  return { running: isOwn ? running : peers, peers };
}

/** Which of the measured nodes are seen running. An inventory file does not show that. */
export interface RunningNodes {
  readonly has: (node: string) => boolean;
  readonly areAll: () => boolean;
}

/** Each observation searches all processes, so a local node is observed only on demand, and only once. */
export function runningNodesOf(
  disk: Disk,
  { remoteMeasurement, nodes }: OverrunInputs,
  supplied: readonly NodeCopies[],
): RunningNodes {
  const activities = new Map(remoteMeasurement?.activities);
  const localVolumes = remoteMeasurement?.activities ? [] : nodes;

  const has = (node: string): boolean => {
    const volume = localVolumes.find((one) => one.node === node);
    if (volume && !activities.has(node)) activities.set(node, activityOn(disk, volume));
    return activities.get(node) === 'running';
  };
  const areAll = (): boolean => supplied.length > 0 && supplied.every(({ node }) => has(node));
  return { has, areAll };
}
