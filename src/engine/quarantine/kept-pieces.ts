/*
 * An undo backs up the records that it removes, because their source may be gone. Each range becomes one more
 * piece in the entry that is undone. The manifest does not list these pieces, so it is never rewritten.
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
import { withRepairedFile } from './repaired-file.js';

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
      withRepairedFile(disk, directory, range, (log) =>
        new RangeComparison(log, piece).isEqual(range.fromByte, 0, range.toByte - range.fromByte),
      ),
    );
  return orNull(compare, isStorageError) === true;
}

export function hasKeptPieces(disk: Disk, entry: string): boolean {
  return disk.readDirectory(entry).some(({ name }) => isKeptPieceName(name));
}

/** @throws StorageError if `storeRemoval` lacks the permission that it needs. */
export function requireStorable(disk: Disk, { entry, unstored }: Removal): void {
  if (unstored.length > 0) requireWritable(disk, entry);
}

/**
 * Durably copies the records into their entry.
 *
 * @throws StorageError, after deleting what it has written.
 */
export function storeRemoval(disk: Disk, removal: Removal): void {
  const { entry, directory, unstored } = removal;
  try {
    // An interrupted undo may have ended between its rename and its sync.
    if (unstored.length === 0) bestEffort(() => disk.syncDirectory(entry));

    for (const range of unstored) {
      const { fromByte, toByte } = range;
      const path = join(entry, keptPieceName(range));
      removeIfExists(disk, path + TEMPORARY_SUFFIX);
      withRepairedFile(disk, directory, range, (log) =>
        replaceFileWith(disk, path, (fd) => void copyRange(disk, log, fromByte, toByte, fd, 0)),
      );
    }
  } catch (error) {
    bestEffort(() => deleteRemoval(disk, removal));
    throw error;
  }
}

/** Deletes the pieces that `storeRemoval` has added. Only safe before the copy is changed. */
export function deleteRemoval(disk: Disk, { entry, unstored }: Removal): void {
  for (const range of unstored) removeIfExists(disk, join(entry, keptPieceName(range)));
}
