/* A volume is a directory with a node's `log/` and `ra/<node name>/`. This is the only search for them. */
import { basename, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RAFT_DIRECTORY_NAMES } from '../../disk/raft-wal.js';
import { isStorageError, orNull } from '../../errors.js';
import { directoriesIn, looksLikeLogRoot } from './roots-below.js';

export const LOG_DIRECTORY = 'log';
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

/** Other programs have a `log/` too, and several log directories can share the `ra/` beside them. */
function isVolume(disk: Disk, path: string): boolean {
  const log = join(path, LOG_DIRECTORY);
  if (looksLikeLogRoot(disk, log)) return true;
  const raft = RAFT_DIRECTORY_NAMES.map((name) => namesIn(disk, join(path, name))).find(Boolean);
  if (!raft) return namesIn(disk, log)?.length === 0;
  return (
    raft.filter((name) => name.includes('@')).length < 2 ||
    !subdirectoriesOf(disk, path).some((one) => looksLikeLogRoot(disk, one))
  );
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

/** The log directories at a path that have Malachi's files. */
export function findLogRoots(disk: Disk, path: string): string[] {
  return findVolumes(disk, path).flatMap(({ root, hasLog }) => (hasLog ? root : []));
}
