import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import { isCopyName, isShardName, parseSegmentName } from '../../format/layout/names.js';
import { hasFormatMarker } from './log-root.js';

/** Returns the subdirectories that look like log directories, in path order. */
export function logRootsBelow(disk: Disk, directory: string): string[] {
  return directoriesIn(disk, directory).filter((path) => looksLikeLogRoot(disk, path));
}

/** Returns the subdirectories, plus all symlinks because they may point to directories. */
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

/** Whether a log directory or one of its shards contains a copy. */
export function holdsCopy(disk: Disk, directory: string): boolean {
  const names = disk.readDirectory(directory).map(({ name }) => name);
  if (names.some((name) => isCopyName(name))) return true;
  if (isShardName(basename(directory))) return false;
  return names.some((name) => isShardName(name) && holdsCopy(disk, join(directory, name)));
}
