/* The inputs that `plan-overrun` and `settle` share. */
import { renderCopyKey, type CopyKey } from '../../control-plane/copy-key.js';
import type { NodeCopies } from '../../documents/inventory.js';
import type { Activities } from '../../policy/nodes/rejoin/situation.js';
import type { SettlingCopy } from '../../policy/overruns/select-copies.js';
import type { WithFiles } from '../cluster/cluster-files.js';
import type { StateSources } from '../cluster/cluster-state.js';
import type { NodeRoot } from '../cluster/nodes.js';
import type { ClusterInput } from '../cluster/one-cluster.js';
import type { RootOptions } from '../copies/root-listing.js';
import type { MeasuredRoot } from '../inventory/take-inventory.js';
import type { Problem } from '../runtime/problem.js';

export interface OverrunInputs extends RootOptions, StateSources {
  /** The log directories on this host. */
  readonly nodes: readonly NodeRoot[];
  /** Paths of inventories that were taken on other hosts. */
  readonly inventories: readonly string[];
  readonly batchSize: number;
  readonly after: CopyKey | null;
  /** `false` ends the last batch at the end of the list. */
  readonly wraps?: boolean;
  readonly replicationFactor: number | null;
  readonly partial: boolean;
  /** Copies that the Malachi server has marked as failed. */
  readonly failed: readonly CopyKey[];
  /** Segments to change even if their metadata looks stale. */
  readonly trustMetadata?: readonly string[] | undefined;
  /** Takes the place of `nodes` if any node is on another host. */
  readonly remoteMeasurement?: RemoteMeasurement;
}

/** The result of `measureHosts`, in which each node is measured on its own host. */
export interface RemoteMeasurement {
  readonly nodes: readonly MeasuredNode[];
  readonly clusters: readonly ClusterInput[];
  /** One for each host that failed. */
  readonly errors: readonly Problem[];
  readonly activities?: Activities;
  readonly withFiles: WithFiles;
}

export interface MeasuredNode extends NodeCopies, Pick<MeasuredRoot, 'hasLogicalSizes'> {
  /** The copies on which a settle was interrupted. */
  readonly settling: readonly SettlingCopy[];
  readonly errors: readonly Problem[];
}

/** The copies of `--failed`, as `SEGMENT/NODE`. */
export function failedCopiesOf({ failed }: Pick<OverrunInputs, 'failed'>): Set<string> {
  return new Set(failed.map(renderCopyKey));
}
