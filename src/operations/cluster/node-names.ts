/* A plan that renames nodes knows them by their old names. Only its final diagnosis uses the new ones. */
import type { NodeRename } from '../../policy/advice/plan/plan.js';
import { oldNamesOf } from '../../policy/raft/merge/rename-nodes.js';
import type { Cluster } from './cluster.js';

type Nodes = Pick<Cluster, 'nodes' | 'hosts'>;

export function withNames({ nodes, hosts }: Nodes, nameOf: (node: string) => string): Nodes {
  return {
    nodes: nodes.map((one) => ({ ...one, node: nameOf(one.node) })),
    hosts: withKeys(hosts, nameOf),
  };
}

export function withKeys<T>(
  byNode: ReadonlyMap<string, T>,
  nameOf: (node: string) => string,
): Map<string, T> {
  return new Map([...byNode].map(([node, value]) => [nameOf(node), value]));
}

/** Accepts a cluster that already lists nodes under their new names. */
export function underOldNames(cluster: Nodes, renames: readonly NodeRename[] = []): Nodes {
  const nodes = cluster.nodes.map(({ node }) => node);
  const names = oldNamesOf(renames, nodes);
  return withNames(cluster, (node) => names.get(node) ?? node);
}
