import type { Snapshot } from '../control-plane/snapshot.js';
import { emptyRoots, emptyRootText } from '../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import { compareClusters } from '../engine/cluster/one-cluster.js';
import type { Context } from './context.js';
import { localNodes, type Cluster } from '../operations/cluster/cluster.js';

/** Warns about empty log directories, which are treated as nodes that lost all their data. */
export function warnOfEmptyLogDirs({ disk, output }: Context, cluster: Cluster): void {
  for (const node of emptyRoots(disk, localNodes(cluster))) output.note(emptyRootText(node));
}

/** Warns if the log directories belong to different clusters. */
export function warnOfMixedClusters({ disk, output }: Context, nodes: readonly NodeRoot[]): void {
  const { apart } = compareClusters(disk, nodes);
  if (apart !== null) output.note(`${apart}: segments with the same name are unrelated`);
}

/** Warns about nodes that appear in no replica set, which suggests a typo. */
export async function warnOfUnknownNodes(
  { output }: Context,
  snapshot: Snapshot,
  nodes: readonly string[],
): Promise<void> {
  for (const node of nodes.filter((name) => !snapshot.nodes.has(name))) {
    const { unknownNodeText } = await import('../policy/overruns/overrun-plan.js');
    output.note(unknownNodeText(snapshot, node));
  }
}
