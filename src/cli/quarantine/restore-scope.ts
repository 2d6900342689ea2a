/* Interprets the operands and nodes of a `restore` that has no plan. */
import { resolve } from 'node:path';
import type { OwnerOptions } from '../../engine/quarantine/present-volumes.js';
import { isRemote, localNodes, type Cluster } from '../../operations/cluster/cluster.js';
import { hasNodesFromClusterFile } from '../../policy/commands/command-call.js';
import { remoteNodesError } from '../cluster-file.js';
import type { Context } from '../context.js';
import { namesNodes } from './host-quarantines.js';

export type RestoreScope =
  /** The operands are quarantines or entries on this host. */
  | ({ readonly kind: 'entries' } & Pick<OwnerOptions, 'names' | 'given'>)
  /** The backups must be found through the volumes. */
  | {
      readonly kind: 'volumes';
      readonly cluster: Cluster;
      /** The cluster's nodes are restored too. Otherwise they only name the operands' volumes. */
      readonly includesNodes: boolean;
    };

/** @throws InvalidInputError for a local quarantine beside a cluster file with remote nodes. */
export function restoreScope(
  context: Context,
  { cluster }: { readonly cluster: Cluster },
  operands: readonly string[],
): RestoreScope {
  if (operands.length === 0) return { kind: 'volumes', cluster, includesNodes: true };

  // The hosts of `MALACHI_CLUSTER` are ignored beside targets.
  const local = {
    ...cluster,
    nodes: localNodes(cluster),
    hosts: new Map(),
    remoteQuarantine: null,
  };
  const isTarget = (operand: string): boolean => namesNodes(context, local, [operand]);
  if (isRemote(cluster) && !operands.every(isTarget)) {
    throw remoteNodesError('restore ENTRY', 'the cluster file', cluster.hosts);
  }

  if (!operands.some(isTarget)) return entriesScope(cluster);
  if (cluster.isFromEnvironment) return { kind: 'volumes', cluster: local, includesNodes: false };

  // Targets replace the nodes of a cluster file, as for every command. Remote nodes are the exception:
  // the undo of a library call with both `hosts` and `targets` has no other way to name them all.
  const includesNodes = isRemote(cluster) || !hasNodesFromClusterFile(context.call);
  return { kind: 'volumes', cluster, includesNodes };
}

/** The command does not name the nodes of `MALACHI_CLUSTER`, so they neither exclude a volume nor add one. */
function entriesScope({ nodes, isFromEnvironment }: Cluster): RestoreScope {
  const names = { nodes, elsewhere: [] };
  if (nodes.length === 0 || isFromEnvironment) return { kind: 'entries', names };

  const roots = nodes.map(({ root }) => resolve(root));
  return { kind: 'entries', names, given: { roots, targets: [] } };
}
