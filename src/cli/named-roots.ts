import { hostname } from 'node:os';
import { join } from 'node:path';
import { InvalidInputError } from '../errors.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import type { GivenOption } from '../policy/common/command-call.js';
import { inputsOf } from '../output/command-line.js';
import type { Context } from './context.js';
import { snapshotOf, type ClusterOptions } from './options/nodes.js';

export interface GivenCluster {
  readonly nodes: readonly NodeRoot[];
  /** Options that select the same cluster, for use in suggested commands. */
  readonly inputs: readonly GivenOption[];
}

/**
 * Combines the `--node` options with the log directories found in `directory`.
 *
 * @throws InvalidInputError if there are no nodes and no inventories.
 */
export async function resolveCluster(
  context: Context,
  directory: string | undefined,
  options: ClusterOptions,
): Promise<GivenCluster> {
  const rootsByName = directory === undefined ? [] : await inferNodes(context, directory, options);
  const nodes = [...options.nodes, ...rootsByName];
  if (nodes.length + options.inventories.length === 0) {
    throw new InvalidInputError(
      `expected a log directory, found none. On a node's host, run malachi ${context.call.name} LOG_DIR, where LOG_DIR is the node's MALACHI_LOG_DATA_DIR`,
    );
  }
  const roots = rootsByName.map(({ node, root }) => ({ flag: '--node', value: `${node}=${root}` }));
  return { nodes, inputs: [...roots, ...inputsOf(context.call)] };
}

/** Infers node names for a log directory, or a directory of them, and prints their source. */
async function inferNodes(
  { disk, output }: Context,
  directory: string,
  { metadata }: ClusterOptions,
): Promise<NodeRoot[]> {
  const { namedRoot, namedRootsBelow } = await import('../engine/cluster/named-roots.js');
  const { nodeOfVolume } = await import('../engine/cluster/volumes.js');
  const snapshot = await snapshotOf(disk, metadata);
  const ownRoot = namedRoot(disk, directory, snapshot, hostname());
  const roots = ownRoot
    ? [ownRoot]
    : namedRootsBelow(disk, directory, snapshot, (text) => output.note(text));
  const recorded = roots.filter(({ node, root }) => nodeOfVolume(disk, join(root, '..')) === node);
  const inferred = roots.filter((root) => !recorded.includes(root));
  const list = (nodes: readonly NodeRoot[]) =>
    nodes.map(({ node, root }) => `${node} is ${root}`).join(', ');
  if (recorded.length > 0)
    output.note(`Node names read from the Raft directories: ${list(recorded)}.`);
  if (inferred.length > 0)
    output.note(
      ownRoot
        ? `Assuming node name ${ownRoot.node}. Override with --node NAME=LOG_DIR.`
        : `Node names inferred from directory names: ${list(inferred)}.`,
    );
  return roots;
}
