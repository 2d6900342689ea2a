import { basename, dirname, join, resolve } from 'node:path';
import { isStorageError, orNull, unlessMissing } from '../errors.js';
import { FORMAT_MARKER, isShardName, mayHoldCopies } from '../format/layout/names.js';
import type { Disk, FileStat, OpenFileCheck } from './disk.js';
import type { WatchedFiles } from './watched-files.js';
import { DIRECTORY_PAIRS, RAFT_DIRECTORY_NAMES } from '../format/layout/volume-names.js';

/*
 * An idle node can have every file of its log directory closed, but it always has its Raft
 * write-ahead log open for writing: `ra/<node name>/<number>.wal`, beside the log directory.
 */

const WAL_SUFFIX = '.wal';

/** Lists the possible Raft directories. If `root` is a symbolic link, both of its ends count. */
function raftDirectories(disk: Disk, { root, aliases = [] }: WatchedFiles): string[] {
  const volumes = [resolve(root), disk.realPath(root), ...aliases].map((path) =>
    dirname(isShardName(basename(path)) ? dirname(path) : path),
  );
  return [...new Set(volumes)].flatMap((volume) =>
    RAFT_DIRECTORY_NAMES.map((name) => join(volume, name)),
  );
}

/**
 * Whether an open file is a Raft WAL beside the log directory `root`.
 *
 * @param path as the other process sees it. A container can mount the volume anywhere.
 */
export function isRaftWal(
  disk: Disk,
  watched: WatchedFiles,
  path: string,
  stat: () => FileStat | null,
): boolean {
  const openFile = path.endsWith(WAL_SUFFIX) ? stat() : null;
  if (!openFile) return false;
  const { raftDirectories: known = [] } = watched;
  const beside = raftDirectories(disk, watched).map((ra) => join(ra, basename(dirname(path))));
  return [...beside, ...known].some((directory) => {
    const wal = join(directory, basename(path));
    return orNull(() => disk.stat(wal), isStorageError)?.identity === openFile.identity;
  });
}

/**
 * Whether an open file may be the WAL of the watched node, judged by its directory's name alone. Example: the log
 * directory is /data/log, and a process has /ssd/raft/malachi@n1/0000000000000001.wal open.
 *
 * A copy of a volume has the name of its original, so the name counts only if nothing else pairs the directories:
 * the watched node has no Raft directory of its own, and the open one has no log directory of its own.
 *
 * @param path as the process sees it.
 */
export function mayBeRaftWal(
  disk: Disk,
  watched: WatchedFiles,
  pid: number,
  path: string,
): boolean {
  if (!path.endsWith(WAL_SUFFIX) || basename(dirname(path)) !== watched.node) return false;

  const raftDirectory = join(`/proc/${pid}/root`, dirname(dirname(path)));
  return !hasRaftDirectory(disk, watched) && !hasLogBeside(disk, raftDirectory);
}

/** Whether a Raft directory is named, or has a WAL beside `root`. One that cannot be read may have a WAL. */
export function hasRaftDirectory(disk: Disk, watched: WatchedFiles): boolean {
  if (watched.raftDirectories?.length) return true;
  return orNull(() => raftWals(disk, watched).length, isStorageError) !== 0;
}

function hasLogBeside(disk: Disk, raftDirectory: string): boolean {
  const pair = DIRECTORY_PAIRS.find(({ raft }) => raft === basename(raftDirectory));
  if (!pair) return false;

  const root = join(dirname(raftDirectory), pair.log);
  const entries = orNull(() => disk.readDirectory(root), isStorageError) ?? [];
  return entries.some(({ name }) => name === FORMAT_MARKER || mayHoldCopies(name));
}

/** Lists the Raft WALs beside `root`. */
export function raftWals(disk: Disk, watched: WatchedFiles): string[] {
  const { raftDirectories: known = [] } = watched;
  const list = (directory: string): string[] =>
    (unlessMissing(() => disk.readDirectory(directory)) ?? []).map(({ name }) =>
      join(directory, name),
    );
  const wals = raftDirectories(disk, watched)
    .flatMap(list)
    .filter((nodeDirectory) => basename(nodeDirectory).includes('@'))
    .concat(known)
    .flatMap(list)
    // Opening a pipe or a device can block.
    .filter(
      (path) => path.endsWith(WAL_SUFFIX) && unlessMissing(() => disk.stat(path))?.kind === 'file',
    );
  return [...new Set(wals)];
}

/** Asks the kernel whether any process, visible or not, writes to a Raft WAL beside `root`. */
export function checkRaftWals(disk: Disk, watched: WatchedFiles): OpenFileCheck {
  try {
    const wals = raftWals(disk, watched);
    return wals.length === 0 ? { kind: 'free' } : disk.whoHolds(wals, 'writers');
  } catch (error) {
    // The Raft directory is often private to the node's user.
    if (!isStorageError(error) || error.code !== 'EACCES') throw error;
    const reason = `the Raft directory cannot be read (${error.message})`;
    return { kind: 'unknown', reason, isDenied: true };
  }
}

/** What `checkRaftWals` can prove. Linux grants a lease only on a local file system, to the file's owner and to root. */
export function visibilityOf(
  disk: Disk,
  watched: WatchedFiles,
): { readonly hasLocalWal: boolean; readonly lacksPrivileges: boolean } {
  const user = process.platform === 'linux' ? process.geteuid?.() : undefined;
  const isOrdinaryUser = user !== undefined && user !== 0;
  const examine = () => {
    // A running node replaces its WAL at any time, but the directory stays.
    const directories = raftWals(disk, watched).map((wal) => dirname(wal));
    const hasLocalWal = directories.length > 0 && directories.every((path) => disk.isLocal(path));
    const isForeign = directories.some((path) => disk.stat(path).ownerId !== user);
    return { hasLocalWal, lacksPrivileges: isOrdinaryUser && isForeign };
  };
  return orNull(examine, isStorageError) ?? { hasLocalWal: false, lacksPrivileges: isOrdinaryUser };
}
