/* A volume is a directory with a node's `log/` and `ra/<node name>/`. */
import { basename, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RAFT_DIRECTORY_NAMES } from '../../disk/raft-wal.js';
import { isStorageError, orNull, unlessMissing } from '../../errors.js';
import { INCARNATION_MARKER } from '../../format/layout/names.js';
import type { VolumeFix } from '../../policy/runbook/volume-steps.js';
import { directoriesIn } from '../copies/roots-below.js';
import { findRaftDirectories } from '../raft/raft-sources.js';
import type { NodeRoot } from './nodes.js';
import { ROOT_USER, hasRootOwnedPath } from './root-owned.js';

export const LOG_DIRECTORY = 'log';

function raftDirectoriesOn(disk: Disk, volume: string): string[] {
  return RAFT_DIRECTORY_NAMES.flatMap(
    (name) => orNull(() => directoriesIn(disk, join(volume, name)), isStorageError) ?? [],
  ).filter((path) => basename(path).includes('@'));
}

/** The node that a volume belongs to; `null` unless its Raft directory names exactly one. */
export function nodeOfVolume(disk: Disk, volume: string): string | null {
  const [path, ...others] = raftDirectoriesOn(disk, volume);
  return path !== undefined && others.length === 0 ? basename(path) : null;
}

function raftDirectoryOf(disk: Disk, { node, root }: NodeRoot): string | undefined {
  return raftDirectoriesOn(disk, join(root, '..')).find((path) => basename(path) === node);
}

/**
 * Finds the log directories that their nodes could not write to: those that do not exist yet, and
 * those in which root created files on another user's volume.
 */
export function volumeFixes(disk: Disk, nodes: readonly NodeRoot[]): VolumeFix[] {
  const stat = (path: string) => orNull(() => disk.stat(path), isStorageError);
  return nodes.flatMap((entry) => {
    const { root } = entry;
    if (basename(resolve(root)) !== LOG_DIRECTORY) return [];
    const raft = raftDirectoryOf(disk, entry);
    const models =
      raft === undefined ? [join(root, '..'), ...nodes.map((peer) => peer.root)] : [raft];
    const model = models.map(stat).find((one) => one && one.ownerId !== ROOT_USER);
    const owner = model ? `${model.ownerId}:${model.groupId}` : null;
    if (!stat(root))
      return mayExist(disk, root) || !stat(join(root, '..')) || nodes.length === 1
        ? []
        : { ...entry, exists: false, owner };
    return model && hasRootOwnedPath(disk, root, model.groupId)
      ? { ...entry, exists: true, owner }
      : [];
  });
}

/**
 * Lists the nodes whose disks look replaced: they lack the Raft directory or, if no node has one
 * beside its log, the incarnation marker that their peers have.
 */
export function nodesWithoutRaftState(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  const signs = [
    (entry: NodeRoot) => findRaftDirectories(disk, [entry]).length > 0,
    (entry: NodeRoot) => raftDirectoryOf(disk, entry) !== undefined,
    ({ root }: NodeRoot) => mayExist(disk, join(root, INCARNATION_MARKER)),
  ];
  const hasState = signs.find((sign) => nodes.some(sign));
  return hasState ? nodes.filter((entry) => !hasState(entry)).map(({ node }) => node) : [];
}

/** A path that cannot be examined counts as existing, and is reported when it is read. */
export function mayExist(disk: Disk, path: string): boolean {
  return orNull(() => unlessMissing(() => disk.lstat(path)) !== null, isStorageError) ?? true;
}
