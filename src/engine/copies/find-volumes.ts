/* A volume is a directory with a node's `log/` and `ra/<node name>/`. This is the only search for them. */
import { basename, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RAFT_DIRECTORY_NAMES } from '../../disk/raft-wal.js';
import { isStorageError, orNull } from '../../errors.js';
import { LOG_DIRECTORY } from '../../format/layout/names.js';
import type { Problem } from '../runtime/problem.js';
import { directoriesIn, isNamedLikeBackup, looksLikeLogRoot } from './roots-below.js';

/** Where the runbook puts the old files of a volume during a restore. */
export const BEFORE_RESTORE = 'before-restore';

export interface VolumePlace {
  /** The target itself or, in a directory of volumes, one of its subdirectories. */
  readonly path: string;
  /** The log directory. It equals `path`, or is `log/` in it. It does not have to exist. */
  readonly root: string;
  /** `root` has copies or a format marker. */
  readonly hasLog: boolean;
}

/** Whether a log directory is named like the one on a volume. */
export function hasLogName(root: string): boolean {
  return basename(resolve(root)) === LOG_DIRECTORY;
}

/** The names in a directory; `null` if it cannot be listed. */
export function namesIn(disk: Disk, path: string): string[] | null {
  return orNull(() => disk.readDirectory(path), isStorageError)?.map(({ name }) => name) ?? null;
}

function subdirectoriesOf(disk: Disk, path: string): string[] {
  const paths = orNull(() => directoriesIn(disk, path), isStorageError) ?? [];
  return paths.filter((one) => basename(one) !== BEFORE_RESTORE);
}

/** The entries of the Raft directory in `path`; `null` if there is none. */
function raftEntriesIn(disk: Disk, path: string): string[] | null {
  const lists = RAFT_DIRECTORY_NAMES.map((name) =>
    namesIn(disk, join(path, name))?.map((entry) => join(path, name, entry)),
  );
  return lists.find(Boolean) ?? null;
}

function isNodeDirectory(path: string): boolean {
  return basename(path).includes('@');
}

/** Whether a Raft directory has several nodes, or is a collection such as `ra/n1/malachi@n1`. */
function isSharedRaft(disk: Disk, entries: readonly string[]): boolean {
  const nodes = entries.filter(isNodeDirectory);
  if (nodes.length > 0) return nodes.length > 1;
  return entries.some(
    (entry) => !isNamedLikeBackup(entry) && namesIn(disk, entry)?.some(isNodeDirectory),
  );
}

/** Other programs have a `log/` too, and several log directories can share the `ra/` beside them. */
function isVolume(disk: Disk, path: string): boolean {
  const log = join(path, LOG_DIRECTORY);
  if (looksLikeLogRoot(disk, log)) return true;
  const raft = raftEntriesIn(disk, path);
  if (!raft) return namesIn(disk, log)?.length === 0;
  return !isSharedRaft(disk, raft) || otherLogRoots(disk, path).length === 0;
}

/** The subdirectories that look like log directories, whatever their names. */
export function otherLogRoots(disk: Disk, volume: string): string[] {
  return subdirectoriesOf(disk, volume).filter((one) => looksLikeLogRoot(disk, one));
}

function placeAt(disk: Disk, path: string): VolumePlace | null {
  if (looksLikeLogRoot(disk, path)) return { path, root: path, hasLog: true };
  const root = join(path, LOG_DIRECTORY);
  return isVolume(disk, path) ? { path, root, hasLog: looksLikeLogRoot(disk, root) } : null;
}

/**
 * Finds the volumes at a path, which is a log directory, a volume or a directory of these. Nothing inside
 * a volume is searched. Directories without Malachi's files are included, because a replaced disk is one.
 */
export function findVolumes(disk: Disk, path: string): VolumePlace[] {
  const own = placeAt(disk, path);
  if (own) return [own];
  const children = subdirectoriesOf(disk, path).map((child) => ({
    child,
    place: placeAt(disk, child),
  }));
  const places = children.flatMap(({ place }) => place ?? []);
  const blank = (directory: string, isVolume: boolean): VolumePlace => ({
    path: directory,
    root: isVolume ? join(directory, LOG_DIRECTORY) : directory,
    hasLog: false,
  });
  if (places.length === 0) return [blank(path, !hasLogName(path))];
  const areVolumes = places.some((place) => place.root !== place.path);
  return children.map(({ child, place }) => place ?? blank(child, areVolumes));
}

/** Whether a node's Raft directory is beside any log directory at a path. */
export function hasRaftState(disk: Disk, path: string): boolean {
  return findVolumes(disk, path).some(({ root }) =>
    raftEntriesIn(disk, join(root, '..'))?.some(isNodeDirectory),
  );
}

/**
 * The log directories at a path, for commands that work on files, and the volumes that have none. A volume
 * without `log/` may keep its copies under one other name. Commands that assess a node never assume that.
 */
export function findLogRoots(disk: Disk, path: string): { roots: string[]; skipped: Problem[] } {
  const roots: string[] = [];
  const skipped: Problem[] = [];
  for (const { path: volume, root, hasLog } of findVolumes(disk, path)) {
    if (hasLog) {
      roots.push(root);
      continue;
    }
    const others = otherLogRoots(disk, volume);
    const [live, rival] = others.filter((one) => !isNamedLikeBackup(one));
    const lacksLog = raftEntriesIn(disk, volume) !== null && namesIn(disk, root) === null;
    if (lacksLog && live && !rival) roots.push(live);
    else if (lacksLog || (live && !isNamedLikeBackup(volume)))
      skipped.push(skippedVolume(volume, root, others));
  }
  return { roots, skipped };
}

function skippedVolume(volume: string, root: string, others: readonly string[]): Problem {
  const remedy =
    others.length > 0
      ? `To read ${others.join(' or ')}, name that directory`
      : 'Check that the volume is mounted and readable';
  return {
    path: volume,
    code: 'ENOVOLUMELOG',
    message: `${volume}: skipped, because no copies were found in ${root}. ${remedy}`,
    exitCode: 1,
  };
}
