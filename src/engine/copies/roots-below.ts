import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import { isCopyName, isShardName, parseSegmentName } from '../../format/layout/names.js';
import { hasFormatMarker } from './log-root.js';

/** Directories in a directory that look like log roots, in path order: to be named when it is none itself. */
export function logRootsBelow(disk: Disk, directory: string): string[] {
  return directoriesIn(disk, directory).filter((path) => looksLikeLogRoot(disk, path));
}

/** Directories in a directory, and links, which may lead to one. */
export function directoriesIn(disk: Disk, directory: string): string[] {
  return disk
    .readDirectory(directory)
    .filter(({ kind, utf8 }) => utf8 && (kind === 'directory' || kind === 'link'))
    .map(({ name }) => join(directory, name));
}

export function looksLikeLogRoot(disk: Disk, path: string): boolean {
  const entries = orNull(() => disk.readDirectory(path), isStorageError);
  if (!entries) return false;
  return (
    hasFormatMarker(entries) ||
    entries.some(({ name }) => parseSegmentName(name) !== null || isShardName(name))
  );
}

/** Whether a log root, or a shard of it, has a copy. */
export function holdsCopy(disk: Disk, directory: string): boolean {
  const names = disk.readDirectory(directory).map(({ name }) => name);
  if (names.some((name) => isCopyName(name))) return true;
  if (isShardName(basename(directory))) return false;
  return names.some((name) => isShardName(name) && holdsCopy(disk, join(directory, name)));
}
