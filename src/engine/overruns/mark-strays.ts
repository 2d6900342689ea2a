/* Finds the overruns outside the replica sets, by the rule of `policy/metadata/stray-overruns.ts`. Writes nothing. */
import type { Disk } from '../../disk/disk.js';
import type { NodeCopies } from '../../documents/inventory.js';
import {
  isOverrunStray,
  suspectStrays,
  withStrayOverruns,
} from '../../policy/metadata/stray-overruns.js';
import { runningAndPeers, withEvidence, type ListedCluster } from './observe-cluster.js';
import type { OverrunInputs } from './overrun-inputs.js';

/**
 * Returns the nodes with their `strayOverruns`. A stray on a running node is left out: the server does not truncate
 * it, and `settle` cannot. If it counted, a cluster that serves normally would raise an alarm until the segment expires.
 */
export async function markStrayOverruns<T extends NodeCopies>(
  disk: Disk,
  inputs: OverrunInputs,
  cluster: ListedCluster,
  nodes: readonly T[],
): Promise<readonly T[]> {
  const suspects = suspectStrays(cluster.state, nodes);
  if (suspects.length === 0) return nodes;

  const overrun = await withEvidence(disk, inputs, cluster, ({ files }) =>
    suspects.filter((stray) => isOverrunStray(stray, files, nodes)),
  );
  if (overrun.length === 0) return nodes;

  const { running } = runningAndPeers(disk, inputs, cluster.state);
  const reachable = overrun.filter(({ node }) => !running.includes(node));
  return withStrayOverruns(nodes, reachable);
}
