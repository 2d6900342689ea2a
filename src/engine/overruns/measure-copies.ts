/* Loads the metadata and measures the size of each copy, for `plan-overrun` and `settle`. Writes nothing. */
import { readInventory, type MeasuredCopy, type NodeCopies } from '../../documents/inventory.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { InvalidInputError, isExpected, orNull } from '../../errors.js';
import { deletionOfNamed } from '../../policy/metadata/expiry.js';
import { isTrusted } from '../../policy/metadata/staleness.js';
import { validateNodeNames } from '../../policy/overruns/overrun-plan.js';
import type { SettlingCopy } from '../../policy/overruns/select-copies.js';
import { metadataProblem } from '../cluster/cluster-files.js';
import { readClusterState, type ClusterState } from '../cluster/cluster-state.js';
import { NoMetadataError, withNamedFile } from '../cluster/metadata.js';
import { checkNodeRoots, type NodeRoot } from '../cluster/nodes.js';
import { requireOneCluster } from '../cluster/one-cluster.js';
import { readSettlingMarker } from '../commit/intent-markers.js';
import { problemsOf, type RootListing } from '../copies/root-listing.js';
import { readRecordsEnd } from '../inventory/inventory-entry.js';
import { ANY_FORMAT, measureRoot, type MeasureOptions } from '../inventory/take-inventory.js';
import type { Problem } from '../runtime/problem.js';
import type { Progress } from '../runtime/progress.js';
import { markStrayOverruns } from './mark-strays.js';
import { observeSituation } from './observe-cluster.js';
import type { MeasuredNode, OverrunInputs } from './overrun-inputs.js';
import { requireKnownRaft, newerMetadataProblems } from '../raft/raft-sources.js';

/** An inventory file has only the sizes. */
type SuppliedNode = NodeCopies & Partial<Pick<MeasuredNode, 'settling' | 'hasLogicalSizes'>>;

export interface Measurement {
  readonly state: ClusterState;
  readonly metadata: Snapshot;
  /** The metadata of the segments that `--segment` selects. Without that option, it is `metadata`. */
  readonly selectedMetadata: Snapshot;
  /** The segments of `--segment` that are not selected because they have expired. */
  readonly skippedExpired: readonly string[];
  /** The copies of the selected segments, on local nodes, on other hosts and in inventories. */
  readonly supplied: readonly SuppliedNode[];
  /** The nodes of the inventories, with all of their copies. */
  readonly inventoried: readonly NodeCopies[];
  /** The log directories of the local nodes. */
  readonly listings: ReadonlyMap<string, RootListing>;
  readonly errors: readonly Problem[];
}

/**
 * Loads the metadata and measures every copy.
 *
 * @throws {InvalidInputError} for a malformed document, a duplicate or misnamed node,
 *   or a segment that is neither in the metadata nor known to have expired.
 */
export async function measureCopies(
  disk: Disk,
  inputs: OverrunInputs,
  progress?: Progress,
): Promise<Measurement> {
  const remote = inputs.remoteMeasurement ?? { nodes: [], clusters: [], errors: [] };
  if (inputs.nodes.length + inputs.inventories.length + remote.nodes.length === 0) {
    throw new InvalidInputError('missing target: give a volume, a log directory or an --inventory');
  }

  const { state, metadata } = loadMetadata(disk, inputs);
  const selection = selectSegments(disk, inputs, state, metadata);
  const { selectedMetadata, skippedExpired } = selection;

  // Other hosts have measured their own copies, either for this run or in an inventory file.
  const inventories = inputs.inventories.map((name) => loadInventory(disk, name, metadata));
  const inventoried = inventories.flatMap(({ nodes }) => nodes);
  const otherNodes = [...remote.nodes, ...inventoried];

  // Measuring is slow, so first reject a wrong directory, a foreign volume or a misspelled node.
  checkNodeRoots(disk, inputs.nodes, { ...ANY_FORMAT, onlyLooks: true });
  requireOneCluster(disk, inputs.nodes, [...remote.clusters, ...inventories]);
  const nodeNames = [...inputs.nodes, ...otherNodes].map(({ node }) => node);
  validateNodeNames(selectedMetadata, nodeNames);

  const local = await measureLocalNodes(disk, inputs, progress, metadata);
  const allNodes = [...local.nodes, ...otherNodes];
  const readErrors = [
    ...[...local.nodes, ...remote.nodes].flatMap(({ errors }) => errors),
    ...inventories.flatMap(({ problems }) => problems),
  ];

  // With `--segment`, the copies and the errors of other segments do not count.
  const isRestricted = selectedMetadata !== metadata;
  const selectedNodes: SuppliedNode[] = isRestricted
    ? allNodes.map((node) => withListedCopies(node, selectedMetadata))
    : allNodes;
  const selectedErrors = problemsOf(inputs.segments ?? [], readErrors);

  const { listings } = local;
  const supplied = await markStrayOverruns(disk, inputs, { state, listings }, selectedNodes);

  return {
    state,
    metadata,
    selectedMetadata,
    skippedExpired,
    supplied,
    inventoried,
    listings,
    errors: [
      ...newerMetadataProblems(state.raft),
      ...selection.errors,
      ...selectedErrors,
      ...remote.errors,
    ],
  };
}

function loadMetadata(disk: Disk, inputs: OverrunInputs): Pick<Measurement, 'state' | 'metadata'> {
  const state = inputs.metadata.length > 0 ? readClusterState(disk, inputs, inputs.nodes) : null;
  if (state?.snapshot) return { state, metadata: state.snapshot };

  requireKnownRaft(readClusterState(disk, inputs, inputs.nodes).separate?.faults ?? []);
  throw new NoMetadataError();
}

function loadInventory(disk: Disk, name: string, metadata: Snapshot) {
  const context = { snapshot: metadata, readRecordsEnd };
  const read = () => withFile(disk, name, (source) => readInventory(name, source, context));
  return { name, ...withNamedFile(name, read) };
}

interface LocalNodes extends Pick<Measurement, 'listings'> {
  readonly nodes: readonly MeasuredNode[];
}

/** Calls `measureNode` for each log directory on this host. */
export async function measureLocalNodes(
  disk: Disk,
  inputs: OverrunInputs,
  progress?: Progress,
  metadata?: Snapshot,
): Promise<LocalNodes> {
  const nodes: MeasuredNode[] = [];
  const listings = new Map<string, RootListing>();

  // Most copies have exactly the sealed size, and their manifests are not opened.
  const mayHaveHoles = (segment: string, fileBytes: bigint): boolean => {
    const entry = metadata?.byName.get(segment);
    return entry?.state === 'sealed' && fileBytes > entry.byteSize;
  };
  const options = { ...inputs, mayHaveHoles };
  for (const root of inputs.nodes) {
    const [node, listing] = await measureNode(disk, root, options, progress, metadata);
    nodes.push(node);
    listings.set(root.node, listing);
  }
  return { nodes, listings };
}

/**
 * Measures the copies in one log directory, and lists those on which a settle was interrupted.
 *
 * @param metadata shares its segment names between nodes to save memory: there may be a million copies.
 */
export async function measureNode(
  disk: Disk,
  { node, root }: NodeRoot,
  options: MeasureOptions,
  progress?: Progress,
  metadata?: Snapshot,
): Promise<[MeasuredNode, RootListing]> {
  const copies = new Map<string, MeasuredCopy | null>();
  const settling: SettlingCopy[] = [];
  const addCopy = (segment: string, copy: MeasuredCopy | null, directory: string): void => {
    copies.set(metadata?.byName.get(segment)?.name ?? segment, copy);

    if (copy?.unfinished === 'settle') {
      const marker = orNull(() => readSettlingMarker(disk, directory), isExpected);
      settling.push({ segment, endOffset: marker?.endOffset ?? null });
    }
  };

  const result = await measureRoot(disk, root, options, progress, addCopy);
  const { listing, errors, hasLogicalSizes } = result;
  return [{ node, copies, settling, complete: listing.complete, errors, hasLogicalSizes }, listing];
}

/** Applies `--segment`. If every named segment has expired, no segment is selected. */
function selectSegments(
  disk: Disk,
  inputs: OverrunInputs,
  state: ClusterState,
  metadata: Snapshot,
): Pick<Measurement, 'selectedMetadata' | 'skippedExpired' | 'errors'> {
  const { segments = [], trustMetadata = [] } = inputs;
  if (segments.length === 0) return { selectedMetadata: metadata, skippedExpired: [], errors: [] };

  // Retention can delete a segment between the operator's last command and this one.
  const byDeletion = Map.groupBy([...new Set(segments)], (name) => {
    const isVouchedFor = metadata.byName.has(name) && isTrusted(name, trustMetadata, metadata);
    return isVouchedFor ? null : deletionOfNamed(name, state);
  });
  const kept = byDeletion.get(null) ?? [];
  const deleted = byDeletion.get('committed') ?? [];
  const pending = byDeletion.get('pending') ?? [];

  // Only serving nodes can still commit a deletion. Otherwise the metadata must list the segment.
  const isExpiring = pending.length > 0 && canCommit(disk, inputs, state);
  const selected = isExpiring ? kept : [...kept, ...pending];

  return {
    selectedMetadata: onlySegments(metadata, selected),
    skippedExpired: deleted,
    errors: pending.map(pendingDeletionProblem),
  };
}

function canCommit(disk: Disk, inputs: OverrunInputs, state: ClusterState): boolean {
  const { kind } = observeSituation(disk, inputs, state);
  return kind === 'serving' || kind === 'all_running';
}

function pendingDeletionProblem(segment: string): Problem {
  return metadataProblem(
    segment,
    `${segment} was skipped because its deletion is not committed yet. Run the command again`,
  );
}

/** Restricts the metadata to the named segments. The node list stays complete. */
function onlySegments(metadata: Snapshot, names: readonly string[]): Snapshot {
  const unknownName = names.find((name) => !metadata.byName.has(name));
  if (unknownName !== undefined) {
    throw new InvalidInputError(
      `--segment ${unknownName}: expected a segment that the metadata lists`,
    );
  }

  const selection = new Set(names);
  const segments = metadata.segments.filter(({ name }) => selection.has(name));
  return {
    segments,
    byName: new Map(segments.map((segment) => [segment.name, segment])),
    foreign: [],
    nodes: metadata.nodes,
    ...(metadata.emptyRanges && { emptyRanges: metadata.emptyRanges }),
    ...(metadata.unowned && { unowned: metadata.unowned }),
  };
}

function withListedCopies(node: SuppliedNode, { byName }: Snapshot): SuppliedNode {
  const listed = [...node.copies].filter(([segment]) => byName.has(segment));
  return { ...node, copies: new Map(listed) };
}
