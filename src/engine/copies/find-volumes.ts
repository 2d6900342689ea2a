/* Lists directories for the rules in `policy/volumes`. This is the only search for volumes. */
import { basename, join, resolve } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import {
  classifyDirectory,
  logIn,
  type DirectoryKind,
  type Listing,
} from '../../policy/volumes/classify-directory.js';
import { layoutOf, type Layout } from '../../policy/volumes/layout.js';
import {
  isLogDirectoryName,
  pairedRaftName,
  RAFT_DIRECTORY_NAMES,
} from '../../format/layout/volume-names.js';

/**
 * Reads each directory on first use, and only once. An unreadable directory counts as empty here:
 * the command reports the error when it reads the copies.
 *
 * @param known the entries, if they were already read; `null` if the directory does not exist.
 */
export function listingOf(
  disk: Disk,
  path: string,
  known?: readonly DirectoryEntry[] | null,
): Listing {
  let entries = known;
  const children = new Map<string, Listing>();
  const list = () => {
    if (entries === undefined) entries = orNull(() => disk.readDirectory(path), isStorageError);
    return entries;
  };
  let names: Set<string> | undefined;
  const lacks = (name: string): boolean => {
    if (known === null) return true;
    // The children of a directory without read permission may still be readable.
    names ??= new Set(list()?.map((entry) => entry.name));
    return list() !== null && !names.has(name);
  };
  return {
    path,
    name: basename(resolve(path)),
    get isListed() {
      return list() !== null;
    },
    get entries() {
      return list() ?? [];
    },
    realPath: () => orNull(() => disk.realPath(path), isStorageError) ?? resolve(path),
    child(name) {
      const child =
        children.get(name) ?? listingOf(disk, join(path, name), lacks(name) ? null : undefined);
      children.set(name, child);
      return child;
    },
  };
}

export function kindAt(disk: Disk, path: string, known?: readonly DirectoryEntry[]): DirectoryKind {
  return classifyDirectory(listingOf(disk, path, known));
}

/** Whether a directory is a volume or a parent of volumes. */
export function isAboveLogRoot(disk: Disk, path: string): boolean {
  return ['volume', 'parent'].includes(kindAt(disk, path));
}

export function findVolumes(disk: Disk, path: string): Layout {
  return layoutOf(listingOf(disk, path));
}

/** Whether a log directory is named like the one on a volume. */
export function hasLogName(root: string): boolean {
  return isLogDirectoryName(basename(resolve(root)));
}

/** The log directory of a volume. It does not have to exist. */
export function logRootOn(disk: Disk, volume: string): string {
  return logIn(listingOf(disk, volume)).path;
}

/**
 * The paths beside a log directory that can be its Raft directory, in order of precedence. If that of its own
 * pair is in use and the volume has both log directories, it is the only one: the other pair's state describes
 * the other pair's segments. With one log directory, either state can be the live one.
 */
export function raftParentsOf(disk: Disk, root: string): string[] {
  const all = RAFT_DIRECTORY_NAMES.map((name) => join(root, '..', name));
  const logName = basename(resolve(root));
  const ownName = pairedRaftName(logName);
  if (ownName === undefined) return all;
  const own = join(root, '..', ownName);
  const hasOtherLog = namesIn(disk, join(root, '..'))?.some(
    (name) => isLogDirectoryName(name) && name !== logName,
  );
  // While a plan swaps a node's directory, only the old and the new one exist.
  const isInUse = () => namesIn(disk, own)?.some((name) => /@|^\.malachi-(new|old)-/.test(name));
  return hasOtherLog && isInUse() ? [own] : all;
}

/** The names in a directory; `null` if it cannot be listed. */
export function namesIn(disk: Disk, path: string): string[] | null {
  return orNull(() => disk.readDirectory(path), isStorageError)?.map(({ name }) => name) ?? null;
}

/** Returns the subdirectories, plus all symlinks because they may point to directories. */
export function directoriesIn(disk: Disk, directory: string): string[] {
  return disk
    .readDirectory(directory)
    .filter(({ kind, utf8 }) => utf8 && (kind === 'directory' || kind === 'link'))
    .map(({ name }) => join(directory, name));
}
