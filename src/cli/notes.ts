import type { Snapshot } from '../control-plane/snapshot.js';
import { emptyRoots } from '../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import { judgeClusters } from '../engine/cluster/one-cluster.js';
import type { Context } from './context.js';

/** Notes the roots without any copy, which count as those of a node that has lost everything. */
export function noteEmptyRoots({ disk, output }: Context, nodes: readonly NodeRoot[]): void {
  for (const { node, root } of emptyRoots(disk, nodes)) {
    const question = 'is this the log root, and is its volume mounted?';
    output.note(`${node}: no copy was found below ${root}: ${question}`);
  }
}

/** Notes log roots of different clusters, where they can be looked at beside each other. */
export function noteClusters({ disk, output }: Context, nodes: readonly NodeRoot[]): void {
  const { apart } = judgeClusters(disk, nodes);
  if (apart !== null) output.note(`${apart}: segments of one name are not the same there`);
}

/** Notes given nodes that no replica set names: most likely a slip. */
export async function noteUnknownNodes(
  { output }: Context,
  snapshot: Snapshot,
  nodes: readonly string[],
): Promise<void> {
  for (const node of nodes.filter((name) => !snapshot.nodes.has(name))) {
    const { unknownNodeText } = await import('../policy/seal/overrun-plan.js');
    output.note(unknownNodeText(snapshot, node));
  }
}
