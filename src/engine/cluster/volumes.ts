/* Finds the node that a volume's Raft directory names. */
import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { nodeDirectoriesIn } from '../raft/sibling-directories.js';
import type { NodeRoot } from './nodes.js';
import { findVolumes, hasLogName } from '../copies/find-volumes.js';
import { InvalidInputError } from '../../errors.js';
import { RAFT_DIRECTORY_NAMES } from '../../format/layout/names.js';
import { isUsed } from '../../policy/naming/layout.js';

export function raftDirectoriesOn(disk: Disk, volume: string): string[] {
  return RAFT_DIRECTORY_NAMES.flatMap((name) => nodeDirectoriesIn(disk, join(volume, name)).nodes);
}

/** The node that a volume belongs to; `null` unless its Raft directory names exactly one. */
export function nodeOfVolume(disk: Disk, volume: string): string | null {
  const [path, ...others] = raftDirectoriesOn(disk, volume);
  return path !== undefined && others.length === 0 ? basename(path) : null;
}

/** The node that the Raft directory beside a log directory names; `null` if that is unknown. */
export function ownerOfRoot(disk: Disk, root: string): string | null {
  return hasLogName(root) ? nodeOfVolume(disk, join(root, '..')) : null;
}

/** Any other name is a label that the operator chose, because every Erlang node name has an `@`. */
export function isFullNodeName(name: string): boolean {
  return name.includes('@');
}

/**
 * Catches exchanged node names and mounts.
 *
 * @param newName a plan may already have renamed the node.
 * @throws InvalidInputError if the volume has another node's Raft directory.
 */
export function requireOwnVolume(disk: Disk, { node, root }: NodeRoot, newName?: string): void {
  const owner = ownerOfRoot(disk, root);
  if (owner !== null && owner !== node && owner !== newName)
    throw new InvalidInputError(
      `${root}: expected the volume of ${node}, found the Raft directory of ${owner} on it. Correct the node name, the mount or the host`,
    );
}

/** Reports each log directory whose Raft directory names another node than the operator does. */
export function foreignVolumeWarnings(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes.flatMap(({ node, root }) => {
    const owner = ownerOfRoot(disk, root);
    return owner && owner !== node
      ? `Warning: ${root} was given for ${node}, but the Raft directory beside it belongs to ${owner}. Check the mounts and the node names.`
      : [];
  });
}

/** The log directories at a path, including those of volumes that have only Raft state. */
export function findUsedRoots(disk: Disk, path: string): string[] {
  return findVolumes(disk, path).volumes.flatMap((one) => (isUsed(one) ? one.root.path : []));
}
