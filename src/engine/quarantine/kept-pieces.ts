/*
 * An undo backs up the records that it removes, because their source may be gone. Each range becomes one more
 * piece in the entry that is undone. The manifest does not list these pieces, so it is never rewritten, and
 * earlier releases can still prune the entry and read it with `--donor`.
 */
import { join } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import {
  TEMPORARY_SUFFIX,
  bestEffort,
  removeIfExists,
  replaceFileWith,
} from '../../disk/durable.js';
import { withFile } from '../../disk/file-source.js';
import { isStorageError, orNull } from '../../errors.js';
import { occupied } from '../commit/space.js';
import { requireWritable } from '../commit/writable.js';
import { RangeComparison, copyRange } from './file-pieces.js';
import type { FoundEntry, ManifestFile } from './quarantine-manifest.js';
import { isKeptPieceName, keptPieceName } from './quarantine-name.js';
import { findRemovedRanges, type RemovedRange } from './removed-records.js';

/** The records that the undo of one entry is about to remove. */
export interface Removal {
  readonly entry: string;
  readonly directory: string;
  readonly records: number;
  /** The ranges that an earlier, interrupted undo has not already stored. */
  readonly unstored: readonly RemovedRange[];
  /** The space that `unstored` needs. */
  readonly bytes: number;
}

/**
 * Returns `null` if the undo removes no record.
 *
 * @param files those that are about to be undone.
 */
export function findRemoval(
  disk: Disk,
  { entry, manifest }: FoundEntry,
  files: readonly ManifestFile[],
): Removal | null {
  const { directory } = manifest;
  const ranges = findRemovedRanges(disk, entry, manifest, files);
  if (ranges.length === 0) return null;

  const unstored = ranges.filter((range) => !isStored(disk, entry, directory, range));
  return {
    entry,
    directory,
    records: sumOf(ranges, ({ records }) => records),
    unstored,
    bytes: sumOf(unstored, ({ fromByte, toByte }) => occupied(toByte - fromByte)),
  };
}

function isStored(disk: Disk, entry: string, directory: string, range: RemovedRange): boolean {
  const compare = (): boolean =>
    withFile(disk, join(entry, keptPieceName(range)), (piece) =>
      withFile(disk, join(directory, range.name), (log) =>
        new RangeComparison(log, piece).isEqual(range.fromByte, 0, range.toByte - range.fromByte),
      ),
    );
  return orNull(compare, isStorageError) === true;
}

export function hasKeptPieces(disk: Disk, entry: string): boolean {
  return disk.readDirectory(entry).some(({ name }) => isKeptPieceName(name));
}

/** Whether `storeRemoval` has the permission that it needs. */
export function canStore(disk: Disk, { entry, unstored }: Removal): boolean {
  if (unstored.length === 0) return true;
  return orNull(() => requireWritable(disk, entry), isStorageError) !== null;
}

/**
 * Durably copies the records into their entry. A full or read-only quarantine must not block an undo, so
 * storage errors are not thrown.
 *
 * @returns whether the entry now has all the records.
 */
export function storeRemoval(disk: Disk, { entry, directory, unstored, bytes }: Removal): boolean {
  if (unstored.length === 0) {
    // The interrupted undo may have ended between its rename and its sync.
    bestEffort(() => disk.syncDirectory(entry));
    return true;
  }

  const store = (): boolean => {
    const pieces = unstored.map((range) => ({ ...range, path: join(entry, keptPieceName(range)) }));
    for (const { path } of pieces) removeIfExists(disk, path + TEMPORARY_SUFFIX);

    // The budget assumes that a deleted copy frees its space, which a file system with snapshots does not.
    if (bytes > disk.freeBytes(entry) / 2) return false;

    for (const { name, path, fromByte, toByte } of pieces) {
      withFile(disk, join(directory, name), (log) =>
        replaceFileWith(disk, path, (fd) => void copyRange(disk, log, fromByte, toByte, fd, 0)),
      );
    }
    return true;
  };
  return orNull(store, isStorageError) === true;
}
