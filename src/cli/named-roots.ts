import { hostname } from 'node:os';
import { InvalidInputError } from '../errors.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import type { GivenOption } from '../policy/common/command-call.js';
import { inputsOf } from '../output/command-line.js';
import type { Context } from './context.js';
import { snapshotOf, type ClusterOptions } from './options/nodes.js';

export interface GivenCluster {
  readonly nodes: readonly NodeRoot[];
  /** Options that name the same cluster, for the commands that are proposed. */
  readonly inputs: readonly GivenOption[];
}

/**
 * The nodes that are given by name, and the log roots in a directory.
 *
 * @throws InvalidInputError if there is neither one nor an inventory.
 */
export async function givenCluster(
  context: Context,
  directory: string | undefined,
  options: ClusterOptions,
): Promise<GivenCluster> {
  const rootsByName =
    directory === undefined ? [] : await noteNamedRoots(context, directory, options);
  const nodes = [...options.nodes, ...rootsByName];
  if (nodes.length + options.inventories.length === 0) {
    throw new InvalidInputError(
      `expected a log root, found none: on a node's own host, malachi ${context.call.name} LOG_ROOT will do; MALACHI_LOG_DATA_DIR names it`,
    );
  }
  const roots = rootsByName.map(({ node, root }) => ({ flag: '--node', value: `${node}=${root}` }));
  return { nodes, inputs: [...roots, ...inputsOf(context.call)] };
}

/** A log root, or those in a directory, by the names of their own directories: which node is which is told. */
async function noteNamedRoots(
  { disk, output }: Context,
  directory: string,
  { metadata }: ClusterOptions,
): Promise<NodeRoot[]> {
  const { namedRoot, namedRootsBelow } = await import('../engine/cluster/named-roots.js');
  const snapshot = await snapshotOf(disk, metadata);
  const ownRoot = namedRoot(disk, directory, snapshot, hostname());
  if (ownRoot) {
    output.note(
      `Taken for the log root of ${ownRoot.node}; if it is another's: --node NAME=LOG_ROOT.`,
    );
    return [ownRoot];
  }
  const roots = namedRootsBelow(disk, directory, snapshot);
  const names = roots.map(({ node, root }) => `${node} is ${root}`).join(', ');
  output.note(`Nodes are named as their directories are: ${names}.`);
  return roots;
}
