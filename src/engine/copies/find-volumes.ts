/* Lists directories for the rules in `policy/naming`. This is the only search for volumes. */
import { basename, join, resolve } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import { LOG_DIRECTORY } from '../../format/layout/names.js';
import {
  classifyDirectory,
  type DirectoryKind,
  type Listing,
} from '../../policy/naming/classify-directory.js';
import { layoutOf, type Layout } from '../../policy/naming/layout.js';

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
  return basename(resolve(root)) === LOG_DIRECTORY;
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
