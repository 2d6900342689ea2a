/* A volume is a directory with a node's `log/` and `ra/<node name>/`. */
import { basename, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RAFT_DIRECTORY_NAMES } from '../../disk/raft-wal.js';
import { isStorageError, orNull, unlessMissing } from '../../errors.js';
import {
  INCARNATION_MARKER,
  isCopyName,
  isShardName,
  parseCopyFileName,
  parseSegmentName,
  rangeKey,
} from '../../format/layout/names.js';
import type { VolumeFix } from '../../policy/runbook/volume-steps.js';
import { nodeDirectoriesIn } from '../raft/sibling-directories.js';
import type { NodeRoot } from './nodes.js';
import { directoriesIn, looksLikeLogRoot } from '../copies/roots-below.js';

export const LOG_DIRECTORY = 'log';

function raftDirectoriesOn(disk: Disk, volume: string): string[] {
  return RAFT_DIRECTORY_NAMES.flatMap((name) => nodeDirectoriesIn(disk, join(volume, name)).nodes);
}

/** The node that a volume belongs to; `null` unless its Raft directory names exactly one. */
export function nodeOfVolume(disk: Disk, volume: string): string | null {
  const [path, ...others] = raftDirectoriesOn(disk, volume);
  return path !== undefined && others.length === 0 ? basename(path) : null;
}

/**
 * Finds the log directories at a path, which can be a log directory, a volume or a parent of these.
 * `node` is `null` if no Raft directory names the owner.
 */
export function nodesAt(disk: Disk, path: string): { node: string | null; root: string }[] {
  const nodeAt = (directory: string) => {
    if (looksLikeLogRoot(disk, directory))
      return [{ node: nodeOfVolume(disk, join(directory, '..')), root: directory }];
    const [node, root] = [nodeOfVolume(disk, directory), join(directory, LOG_DIRECTORY)];
    return node !== null || looksLikeLogRoot(disk, root) ? [{ node, root }] : [];
  };
  const own = nodeAt(path);
  return own.length > 0 ? own : directoriesIn(disk, path).flatMap(nodeAt);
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
    if (nameOf(root) !== LOG_DIRECTORY) return [];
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

const ROOT_USER = 0;
const GROUP_WRITE = 0o020;
const OTHERS_WRITE = 0o002;

/**
 * Whether a node in group `groupId` cannot write to part of its log directory because root owns it,
 * as after a `chown` without `-R`. Unrelated entries, such as `lost+found`, are ignored.
 */
function hasRootOwnedPath(disk: Disk, root: string, groupId: number): boolean {
  for (const path of pathsThatNodeWrites(disk, root)) {
    const stat = orNull(() => disk.stat(path), isStorageError);
    if (stat?.ownerId !== ROOT_USER) continue;
    const writeBit = stat.groupId === groupId ? GROUP_WRITE : OTHERS_WRITE;
    if ((stat.permissions & writeBit) === 0) return true;
  }
  return false;
}

/** Yields every directory, and the files of the newest segment of each range, which may be active. */
function* pathsThatNodeWrites(disk: Disk, directory: string, isShard = false): Generator<string> {
  const namesIn = (path: string): string[] =>
    orNull(() => disk.readDirectory(path), isStorageError)?.map(({ name }) => name) ?? [];
  yield directory;
  const newest = new Map<string, { readonly segment: bigint; readonly path: string }>();
  for (const name of namesIn(directory)) {
    const path = join(directory, name);
    if (isCopyName(name)) yield path;
    else if (!isShard && isShardName(name)) yield* pathsThatNodeWrites(disk, path, true);
    const id = parseSegmentName(name);
    if (!id) continue;
    const range = rangeKey(id);
    const previous = newest.get(range);
    if (!previous || id.segment > previous.segment)
      newest.set(range, { segment: id.segment, path });
  }
  for (const { path } of newest.values())
    for (const name of namesIn(path)) if (parseCopyFileName(name)) yield join(path, name);
}
