/*
 * Tells log directories and copies from the directories above them. Operators save files wherever they
 * work, so what is below a directory counts before what is in it. Otherwise one log file saved in a
 * volume would make the volume pass for a copy, and `inspect` would miss the rot in `log/`.
 */
import { basename, join, resolve } from 'node:path';
import type { DirectoryEntry, Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import {
  FENCE_MARKER,
  FORMAT_MARKER,
  isCopyName,
  isForeignName,
  isSegmentName,
  isShardName,
  LOG_DIRECTORY,
  mayHoldCopies,
  parseLogName,
} from '../../format/layout/names.js';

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

export function isNamedLikeBackup(path: string): boolean {
  return /^\.|^log[^a-z]|~$|bak|backup|cop(y|ies)|old|orig|prev|restore|sav|snap/i.test(
    basename(path),
  );
}

type Entries = readonly DirectoryEntry[];

/** An unreadable directory counts as empty here. The command reports the error when it reads the copies. */
function entriesOf(disk: Disk, path: string): Entries {
  return orNull(() => disk.readDirectory(path), isStorageError) ?? [];
}

export function hasFormatMarker(entries: readonly DirectoryEntry[]): boolean {
  return entries.some((entry) => entry.name === FORMAT_MARKER);
}

function hasCopies(entries: Entries): boolean {
  return entries.some(
    ({ name, kind }) => kind !== 'file' && (isSegmentName(name) || isShardName(name)),
  );
}

/** The entries of each log directory with copies that is a subdirectory, or `log/` in one. Omits backups. */
function liveRootsBelow(disk: Disk, path: string, entries: Entries): Entries[] {
  return entries
    .filter(({ name, kind }) => kind !== 'file' && !mayHoldCopies(name) && !isNamedLikeBackup(name))
    .flatMap(({ name }) => [join(path, name), join(path, name, LOG_DIRECTORY)])
    .map((root) => entriesOf(disk, root))
    .filter(hasCopies);
}

/** Whether a directory has no copies itself, but is a volume or a parent of volumes. */
export function isAboveLogRoot(disk: Disk, path: string, entries = entriesOf(disk, path)): boolean {
  return !hasCopies(entries) && liveRootsBelow(disk, path, entries).length > 0;
}

export function looksLikeLogRoot(
  disk: Disk,
  path: string,
  entries = entriesOf(disk, path),
): boolean {
  const name = basename(resolve(path));
  const [isMarked, isStocked] = [hasFormatMarker(entries), hasCopies(entries)];
  if (!isMarked && !isStocked) return false;
  if ((isMarked && isStocked) || name === LOG_DIRECTORY) return true;
  // A marker alone, or segment directories alone, may have been saved from the real log directory.
  if (isMarked) return !isSegmentName(name) && !isAboveLogRoot(disk, path, entries);
  const isVolume =
    entries.some((entry) => entry.name === LOG_DIRECTORY) &&
    hasCopies(entriesOf(disk, join(path, LOG_DIRECTORY)));
  return !isVolume && !liveRootsBelow(disk, path, entries).some(hasFormatMarker);
}

/** Whether a directory is one replica's copy of a segment. */
export function isCopyDirectory(disk: Disk, path: string, entries: Entries): boolean {
  const name = basename(resolve(path));
  if (isSegmentName(name) || (isForeignName(name) && entries.length === 0)) return true;
  return (
    entries.some((entry) => parseLogName(entry.name) !== null || entry.name === FENCE_MARKER) &&
    !hasCopies(entries) &&
    !isAboveLogRoot(disk, path, entries)
  );
}

/** Whether a log directory or one of its shards contains a copy. */
export function holdsCopy(disk: Disk, directory: string): boolean {
  const names = disk
    .readDirectory(directory)
    .flatMap(({ name, kind }) => (kind === 'file' ? [] : name));
  if (names.some((name) => isCopyName(name))) return true;
  if (isShardName(basename(directory))) return false;
  return names.some((name) => isShardName(name) && holdsCopy(disk, join(directory, name)));
}
