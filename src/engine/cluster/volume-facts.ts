/* Describes one node's volume, for the comparison in `policy/nodes/start/assess-volumes.ts`. */
import { basename, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { hasCode, isStorageError, orNull, unlessMissing } from '../../errors.js';
import {
  CLUSTER_MARKER,
  FORMAT_MARKER,
  INCARNATION_MARKER,
  isCopyName,
  isShardName,
  parseCopyFileName,
  parseSegmentName,
  rangeKey,
} from '../../format/layout/names.js';
import {
  ROOT_USER,
  type Mode,
  type Owner,
  type VolumeFacts,
} from '../../policy/nodes/start/assess-volumes.js';
import {
  hasLogName,
  listingOf,
  namesIn,
  findVolumes,
  raftParentsOf,
} from '../copies/find-volumes.js';
import { findUnreadLogs } from '../copies/unread-logs.js';
import { holdsCopy } from '../copies/root-listing.js';
import { ownRaftDirectories } from '../raft/raft-sources.js';
import type { NodeRoot } from './nodes.js';
import { readClusterIdentity } from './one-cluster.js';
import { FIRST_BOOT_PREFIX, RAFT_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';
import { visibilityOf } from '../../disk/raft-wal.js';
import { requiredRelease } from '../../store/node-release.js';

/**
 * @param onHost set if the node's own host describes the volume. `elsewhere` lists the node's Raft directories, if the
 *   operator has said that they are not beside `root`.
 */
export function volumeFacts(
  disk: Disk,
  entry: NodeRoot,
  onHost?: { readonly elsewhere: readonly string[] | undefined },
): VolumeFacts {
  const [{ root }, elsewhere] = [entry, onHost?.elsewhere];
  const listing = listingOf(disk, root);
  const names = listing.entries.map(({ name }) => name);
  const [raftDirectory = null] = elsewhere ?? ownRaftDirectories(disk, entry);
  const hasParent = RAFT_DIRECTORY_NAMES.some((name) => mayExist(disk, join(root, '..', name)));
  const has = (name: string): boolean => mayExist(disk, join(root, name));
  const hasSegments = orNull(() => holdsCopy(disk, root), isStorageError) === true;
  const isUsed = hasSegments || [FORMAT_MARKER, CLUSTER_MARKER, INCARNATION_MARKER].some(has);
  const user = nodeUser(disk, root, names, raftDirectory);
  const needsModes = (hasLogName(root) || onHost) && (raftDirectory === null || user);
  const [other] =
    isUsed || !hasLogName(root)
      ? []
      : findVolumes(disk, join(root, '..')).volumes.flatMap((one) => one.otherRoots);
  const containsRaft =
    raftDirectory === null &&
    !entry.raftDirectories?.length &&
    RAFT_DIRECTORY_NAMES.some((name) => names.includes(name) && has(join(name, entry.node)));
  return {
    root,
    ...(other && { otherLog: other.path }),
    ...findUnreadLogs(disk, listing),
    ...(containsRaft && { containsRaft }),
    rootName: basename(resolve(root)),
    log: lacksLog(disk, root) ? 'absent' : isUsed ? 'used' : 'blank',
    raft: raftDirectory !== null ? 'present' : (elsewhere ?? hasParent) ? 'empty' : 'absent',
    ...(raftDirectory === null && hasFirstBootBackup(disk, root) && { hasFirstBootBackup: true }),
    hasIncarnation: has(INCARNATION_MARKER),
    requiredRelease: requiredRelease(disk, root),
    hasShards: names.some(isShardName),
    clusterName: readClusterIdentity(disk, root),
    hasSegments,
    user,
    logOwner: firstUser(disk, [root]),
    logModes: needsModes ? modesOf(disk, [...writtenLogPaths(disk, root)]) : [],
    raftModes: raftDirectory && user ? modesOf(disk, writtenRaftPaths(disk, raftDirectory)) : [],
    raftDirectory,
    ...visibilityOf(disk, { root, raftDirectories: elsewhere ?? entry.raftDirectories }),
    capacity: capacityOf(disk, raftDirectory === null ? [root] : [root, raftDirectory]),
  };
}

function hasFirstBootBackup(disk: Disk, root: string): boolean {
  return raftParentsOf(disk, root).some((parent) =>
    namesIn(disk, parent)?.some((name) => name.startsWith(FIRST_BOOT_PREFIX)),
  );
}

/** Less than a booting node writes to its Raft tables and its first segment. It only affects the advice. */
const FULL_BELOW_BYTES = 1 << 20;

function capacityOf(disk: Disk, directories: readonly string[]): VolumeFacts['capacity'] {
  const isReadOnly = (path: string): boolean =>
    orNull(
      () => orNull(() => disk.checkWritable?.(path), hasCode('EROFS')) === null,
      isStorageError,
    ) === true;
  const isFull = (path: string): boolean =>
    orNull(() => disk.freeBytes(path, 'any') < FULL_BELOW_BYTES, isStorageError) === true;
  if (directories.some(isReadOnly)) return 'read_only';
  return directories.some(isFull) ? 'full' : 'writable';
}

/** Whether `root` is the `log/` of a volume, and has yet to be created. */
function lacksLog(disk: Disk, root: string): boolean {
  const isVolume = hasLogName(root) && mayExist(disk, join(root, '..'));
  return isVolume && !mayExist(disk, root);
}

/** A path that cannot be examined counts as existing, and is reported when it is read. */
function mayExist(disk: Disk, path: string): boolean {
  return orNull(() => unlessMissing(() => disk.lstat(path)) !== null, isStorageError) ?? true;
}

function modesOf(disk: Disk, paths: readonly string[]): Mode[] {
  const modes = paths
    .flatMap((path) => orNull(() => disk.stat(path), isStorageError) ?? [])
    .map(({ ownerId, groupId, permissions }) => ({ ownerId, groupId, permissions }));
  return [...new Map(modes.map((mode) => [Object.values(mode).join(), mode])).values()];
}

function firstUser(disk: Disk, paths: readonly string[]): Owner | null {
  const mode = modesOf(disk, paths).find(({ ownerId }) => ownerId !== ROOT_USER);
  return mode ? { ownerId: mode.ownerId, groupId: mode.groupId } : null;
}

/** The owner of the volume itself counts only without Raft state, because root can use anyone's directory. */
function nodeUser(
  disk: Disk,
  root: string,
  names: readonly string[],
  raft: string | null,
): Owner | null {
  if (raft === null) return firstUser(disk, [join(root, '..'), root]);
  const copy = names.findLast((name) => isCopyName(name) || isShardName(name));
  return firstUser(disk, copy === undefined ? [raft] : [raft, join(root, copy)]);
}

/** The node's directory with its tables, and each member's directory with its newest segment file. */
function writtenRaftPaths(disk: Disk, directory: string): string[] {
  const own = (namesIn(disk, directory) ?? []).flatMap((name) => {
    const path = join(directory, name);
    if (name.endsWith('.dets')) return [path];
    const files = namesIn(disk, path) ?? [];
    const segments = files.filter((file) => file.endsWith('.segment')).sort();
    const newest = segments.slice(-1).map((file) => join(path, file));
    return files.includes('config') ? [path, ...newest] : [];
  });
  return [directory, ...own];
}

/**
 * Yields every directory, and the files of the newest segment of each range, which may be active.
 * Unrelated entries, such as `lost+found`, are ignored.
 */
function* writtenLogPaths(disk: Disk, directory: string): Generator<string> {
  yield directory;
  const isShard = isShardName(basename(directory));
  const newest = new Map<string, { readonly segment: bigint; readonly path: string }>();
  for (const name of namesIn(disk, directory) ?? []) {
    const path = join(directory, name);
    if (isCopyName(name)) yield path;
    else if (!isShard && isShardName(name)) yield* writtenLogPaths(disk, path);
    const id = parseSegmentName(name);
    if (!id) continue;
    const range = rangeKey(id);
    const previous = newest.get(range);
    if (!previous || id.segment > previous.segment)
      newest.set(range, { segment: id.segment, path });
  }
  for (const { path } of newest.values())
    for (const name of namesIn(disk, path) ?? [])
      if (parseCopyFileName(name)) yield join(path, name);
}
