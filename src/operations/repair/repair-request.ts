import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError } from '../../errors.js';
import type { ReconstructionOptions } from '../../policy/segment/model/reconstructed-record.js';
import type { StateSources } from '../../engine/cluster/cluster-state.js';
import { checkNodeRoots, type NodeRoot } from '../../engine/cluster/nodes.js';
import { refuseMisnamed } from '../../engine/cluster/segment-targets.js';
import { clusterInputAt, requireOneCluster } from '../../engine/cluster/one-cluster.js';
import type { CurrentRun } from '../../engine/quarantine/current-run.js';
import { checkDonorFormat, isPartOfDonor } from '../../engine/donors/load-donors.js';
import type { DonorsBySegment } from './plan-tasks.js';
import type { Previewed } from '../../engine/commit/preview.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';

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
  /** Proceed even if `maxMend` is exceeded. */
  readonly yes: boolean;
  /** Proceed where a running node cannot be detected. */
  readonly assumeStopped: boolean;
  readonly ignoreFormat: boolean;
}

/** @throws InvalidInputError */
export function checkRequest(disk: Disk, request: RepairRequest): void {
  const { nodes, ignoreFormat } = request;
  checkNodeRoots(disk, nodes, { ignoreFormat: true });
  const donors = request.donors.map((donor) => clusterInputAt(disk, donor));
  requireOneCluster(disk, nodes, donors);
  if (!ignoreFormat) for (const donor of request.donors) checkDonorFormat(disk, donor);
  checkPreferred(request);
}

/** @throws InvalidInputError */
export function checkAgainstMetadata(
  request: RepairRequest,
  snapshot: Snapshot | null,
  note: ((text: string) => void) | undefined,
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
