import { basename, join, resolve } from 'node:path';
import type { Snapshot } from '../control-plane/snapshot.js';
import { emptyRoots, emptyRootText } from '../engine/cluster/empty-roots.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import { compareClusters } from '../engine/cluster/one-cluster.js';
import { LOG_DIRECTORY, nodeOfVolume } from '../engine/cluster/volumes.js';
import type { Context } from './context.js';

/** Warns about empty log directories, which are treated as nodes that lost all their data. */
export function warnOfEmptyLogDirs(context: Context, nodes: readonly NodeRoot[]): void {
  const localNodes = nodes.filter(({ node }) => !context.hosts.has(node));
  for (const node of emptyRoots(context.disk, localNodes)) context.output.note(emptyRootText(node));
}

/** Warns if the Raft directory beside a log directory names another node than `--node` does. */
export function warnOfForeignVolumes({ disk, output }: Context, nodes: readonly NodeRoot[]): void {
  for (const { node, root } of nodes) {
    const owner = basename(resolve(root)) === LOG_DIRECTORY && nodeOfVolume(disk, join(root, '..'));
    if (owner && owner !== node)
      output.note(
        `Warning: ${root} was given for ${node}, but the Raft directory beside it belongs to ${owner}. Check the mounts and the node names.`,
      );
  }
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
    const { unknownNodeText } = await import('../policy/seal/overrun-plan.js');
    output.note(unknownNodeText(snapshot, node));
  }
}
