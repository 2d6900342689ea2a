/* Guesses the targets of the nodes that were not given, for a suggested command. */
import { basename, dirname, resolve } from 'node:path';
import { pathExists } from '../../disk/durable.js';
import { describeTarget } from '../../engine/cluster/describe-target.js';
import { hostTarget, likelyRoot, volumePathOf } from '../../policy/volumes/other-volumes.js';
import type { GuessedTargets } from '../../policy/advice/next/missing-nodes.js';
import { NO_VOLUME } from '../../policy/volumes/layout.js';
import type { Disk } from '../../disk/disk.js';
import { isExpected, orNull } from '../../errors.js';
import type { Cluster } from './cluster.js';

/** @param inventoried nodes whose log directories are known, but which are no targets. */
export function guessTargets(
  disk: Disk,
  { nodes: volumes, hosts }: Pick<Cluster, 'nodes' | 'hosts'>,
  nodes: readonly string[],
  inventoried: Cluster['nodes'],
): GuessedTargets {
  const [model] = [...volumes, ...inventoried];
  if (!model) return { local: null, remote: null };
  const access = hosts.get(model.node);
  const isLocal = !access && volumes.includes(model);
  const guesses = nodes.map(
    (node) =>
      inventoried.find((one) => one.node === node) ?? { node, root: likelyRoot(node, model) },
  );
  const destination = access && 'ssh' in access ? access.ssh : '';
  const remote = guesses.flatMap(
    ({ node, root }) =>
      hostTarget({ node, root: isLocal ? resolve(root) : root }, destination) ?? [],
  );
  const local = guesses
    .filter(({ root }) => isLocal && root !== model.root && pathExists(disk, volumePathOf(root)))
    .map(({ root }) => volumePathOf(root));
  if (isLocal && local.length === 0 && nodes.length === 1)
    local.push(...blankSiblings(disk, volumes));
  const ifComplete = (targets: string[]) => (targets.length === nodes.length ? targets : null);
  // A command prefix cannot be derived for another node.
  const isDerivable = !access || 'ssh' in access;
  return { local: ifComplete(local), remote: isDerivable ? ifComplete(remote) : null };
}

/** Lists the empty directories in the common parent of the volumes. Each may be a replaced disk. */
function blankSiblings(disk: Disk, nodes: Cluster['nodes']): string[] {
  const volumes = nodes.map(({ root }) => volumePathOf(root));
  const [parent, other] = new Set(volumes.map((path) => dirname(path)));
  if (parent === undefined || other !== undefined || volumes.length < 2) return [];
  return (orNull(() => describeTarget(disk, parent), isExpected) ?? []).flatMap(
    ({ path, isBlank, obstacle }) =>
      isBlank && obstacle === null && !NO_VOLUME.test(basename(path)) && !volumes.includes(path)
        ? path
        : [],
  );
}
