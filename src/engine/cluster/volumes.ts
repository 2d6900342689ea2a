/* Finds the node that a volume's Raft directory names. */
import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { raftDirectoriesBeside } from '../raft/raft-sources.js';
import { nodeDirectoriesIn } from '../raft/sibling-directories.js';
import type { NodeRoot } from './nodes.js';
import { findVolumes, hasLogName, raftParentsOf } from '../copies/find-volumes.js';
import { InvalidInputError } from '../../errors.js';
import { isUsed } from '../../policy/volumes/layout.js';
import type { NodeVolume } from '../../policy/nodes/start/assess-volumes.js';

/** Unlike `raftDirectoriesBeside`, includes empty and unreadable directories, which still name their node. */
export function nodeDirectoriesBeside(disk: Disk, root: string): string[] {
  return raftParentsOf(disk, root).flatMap((parent) => nodeDirectoriesIn(disk, parent).nodes);
}

/** The node whose Raft state is stored beside `root`; `null` if there is none, or more than one. */
export function nodeBeside(disk: Disk, root: string): string | null {
  const [path, ...others] = nodeDirectoriesBeside(disk, root);
  return path !== undefined && others.length === 0 ? basename(path) : null;
}

/** Like `nodeBeside`, but only for the log directory of a volume. */
export function ownerOfRoot(disk: Disk, root: string): string | null {
  return hasLogName(root) ? nodeBeside(disk, root) : null;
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
      `${root}: expected the volume of ${node}, found the Raft directory of ${owner} on it. Correct the node name, the mount or the host, or move that directory into the ra/ of ${owner}`,
    );
}

/**
 * A node whose Raft directory is on a peer's volume has not lost its state, so it needs no rebuild and no late start.
 * Example: n1 and n2 had each other's directory, and only one has been moved back, so the volume of n2 has both.
 *
 * @param mayBeShared the operator has named the metadata, so nodes on one host may share the ra/ of one volume. Only a
 *   volume that has another node's directory in place of its own is then refused.
 * @throws InvalidInputError if a volume has the Raft directory that another one lacks.
 */
export function requireNoExchangedRaft(
  disk: Disk,
  volumes: readonly Pick<NodeVolume, 'node' | 'root' | 'raft'>[],
  { mayBeShared }: { readonly mayBeShared: boolean },
): void {
  const lacking = volumes.filter(({ raft }) => raft !== 'present').map(({ node }) => node);
  if (lacking.length === 0) return;

  for (const holder of volumes.filter(({ root }) => hasLogName(root))) {
    const stored = raftDirectoriesBeside(disk, holder.root);
    if (mayBeShared && stored.length > 1) continue;

    const foreign = stored.filter((one) => basename(one) !== holder.node);
    const path = foreign.find((one) => lacking.includes(basename(one)));
    if (path === undefined) continue;

    const owner = basename(path);
    throw new InvalidInputError(
      `${path}: the Raft directory of ${owner} is on the volume of ${holder.node}, and ${owner} has none. Start no node. Correct the node name, the mount or the host, or move that directory into the ra/ of ${owner}. If it is obsolete, move it out of ra/`,
    );
  }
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
