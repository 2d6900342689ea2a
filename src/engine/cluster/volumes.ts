/* A volume is a directory with a node's `log/` and `ra/<node name>/`. */
import { basename, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RAFT_DIRECTORY_NAMES } from '../../disk/raft-wal.js';
import { isStorageError, orNull, unlessMissing } from '../../errors.js';
import { INCARNATION_MARKER } from '../../format/layout/names.js';
import type { LogFacts } from '../../policy/start/boot-checks.js';
import { nodeDirectoriesIn } from '../raft/sibling-directories.js';
import type { NodeRoot } from './nodes.js';
import { clusterOf } from './one-cluster.js';
import { LOG_DIRECTORY, findVolumes } from '../copies/find-volumes.js';
import { holdsCopy } from '../copies/roots-below.js';

export function raftDirectoriesOn(disk: Disk, volume: string): string[] {
  return RAFT_DIRECTORY_NAMES.flatMap((name) => nodeDirectoriesIn(disk, join(volume, name)).nodes);
}

/** The node that a volume belongs to; `null` unless its Raft directory names exactly one. */
export function nodeOfVolume(disk: Disk, volume: string): string | null {
  const [path, ...others] = raftDirectoriesOn(disk, volume);
  return path !== undefined && others.length === 0 ? basename(path) : null;
}

/** Reports each log directory whose Raft directory names another node than the operator does. */
export function foreignVolumeWarnings(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes.flatMap(({ node, root }) => {
    const owner = nameOf(root) === LOG_DIRECTORY && nodeOfVolume(disk, join(root, '..'));
    return owner && owner !== node
      ? `Warning: ${root} was given for ${node}, but the Raft directory beside it belongs to ${owner}. Check the mounts and the node names.`
      : [];
  });
}

/** The log directories at a path, including those of volumes that have only Raft state. */
export function findUsedRoots(disk: Disk, path: string): string[] {
  return findVolumes(disk, path).flatMap(({ path: volume, root, hasLog }) =>
    hasLog || nodeOfVolume(disk, volume) !== null ? root : [],
  );
}

export function raftDirectoryOf(disk: Disk, { node, root }: NodeRoot): string | undefined {
  return raftDirectoriesOn(disk, join(root, '..')).find((path) => basename(path) === node);
}

export function logFactsOf(disk: Disk, { root }: NodeRoot): LogFacts {
  const hasSegments = orNull(() => holdsCopy(disk, root), isStorageError) === true;
  return { clusterName: clusterOf(disk, root), hasSegments };
}

/**
 * Lists the nodes that appear to have lost their Raft state: `ra/` has none for them, or they lack the
 * `ra/` or the incarnation marker that their peers have.
 */
export function nodesWithoutRaftState(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  const withState = nodes.filter((entry) => raftDirectoryOf(disk, entry) !== undefined);
  const hasMarker = ({ root }: NodeRoot) => mayExist(disk, join(root, INCARNATION_MARKER));
  const isLost = (entry: NodeRoot): boolean => {
    const { node, root } = entry;
    const paths = RAFT_DIRECTORY_NAMES.map((name) => join(root, '..', name));
    const ra = paths.find((path) => mayExist(disk, path));
    // A directory that cannot be listed proves nothing.
    if (ra !== undefined) return isEmpty(disk, join(ra, node));
    const isLikePeer = withState.some((peer) => nameOf(peer.root) === nameOf(root));
    return isLikePeer || (!hasMarker(entry) && nodes.some(hasMarker));
  };
  return nodes.filter(isLost).map(({ node }) => node);
}

const nameOf = (path: string): string => basename(resolve(path));

function isEmpty(disk: Disk, directory: string): boolean {
  const list = () => unlessMissing(() => disk.someNames(directory, 1)) ?? [];
  return orNull(list, isStorageError)?.length === 0;
}

/** A path that cannot be examined counts as existing, and is reported when it is read. */
export function mayExist(disk: Disk, path: string): boolean {
  return orNull(() => unlessMissing(() => disk.lstat(path)) !== null, isStorageError) ?? true;
}
