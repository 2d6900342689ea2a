import type { Cluster } from '../operations/cluster/cluster.js';
import type { BatchFindings } from '../policy/metadata/batch-findings.js';
import type { GuessedTargets } from '../policy/advice/next/missing-nodes.js';
import type { Context } from './context.js';
import { hasNodesFromClusterFile, hasOption } from '../policy/commands/command-call.js';

/** The likely targets of a batch's missing nodes; `undefined` if adding targets to the command would not help. */
export async function missingTargets(
  { disk, call }: Context,
  cluster: Cluster,
  { missingNodes }: BatchFindings,
): Promise<GuessedTargets | undefined> {
  if (!missingNodes) return undefined;
  const isUnreachable =
    cluster.failedHosts.length > 0 || cluster.nodes.some(({ node }) => missingNodes.includes(node));
  // A target would replace the nodes of a cluster file.
  const hasOtherInputs = hasOption(call, '--inventory') || hasNodesFromClusterFile(call);
  if (isUnreachable || hasOtherInputs) return undefined;
  const { guessTargets } = await import('../operations/cluster/guess-targets.js');
  return guessTargets(disk, cluster, missingNodes, []);
}
