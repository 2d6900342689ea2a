import type { HostAccess } from '../../control-plane/cluster-file.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { HostFailure } from '../../remote/transport/hosts.js';

/** The nodes that a command works on, and how to reach them. It is resolved once, before the command runs. */
export interface Cluster {
  /** A node's Raft directory is beside its log directory as named here, even if that is a link. */
  readonly nodes: readonly NodeRoot[];
  /** By node name. A node without an entry is local. */
  readonly hosts: ReadonlyMap<string, HostAccess>;
  /** The targets whose hosts did not answer. */
  readonly failedHosts: readonly HostFailure[];
  /** The targets as typed, with the nodes that each one supplied. */
  readonly targets: readonly { readonly text: string; readonly nodes: readonly NodeRoot[] }[];
  /** Metadata files or Raft directories. If there are none, remote hosts read their own Raft state. */
  readonly metadata: readonly string[];
  /** `volumes`: no option named the Raft directories in `metadata`. */
  readonly metadataSource: 'given' | 'ra-dir' | 'volumes';
  /** The quarantine on remote hosts, if it differs from the local one. */
  readonly remoteQuarantine: string | null;
}

/** A cluster whose nodes are all named, and whose metadata needs no search. */
export function namedCluster(fields: Partial<Cluster>): Cluster {
  return {
    nodes: [],
    hosts: new Map(),
    failedHosts: [],
    targets: [],
    metadata: [],
    metadataSource: 'given',
    remoteQuarantine: null,
    ...fields,
  };
}

export function isRemote({ hosts }: Pick<Cluster, 'hosts'>): boolean {
  return hosts.size > 0;
}

export function localNodes({ nodes, hosts }: Pick<Cluster, 'nodes' | 'hosts'>): NodeRoot[] {
  return nodes.filter(({ node }) => !hosts.has(node));
}
