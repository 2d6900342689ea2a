import { dirname, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk, StorageKind } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { isStorageError, orNull } from '../../errors.js';

const DURABILITY: Record<StorageKind, number> = { memory: 0, container: 1, persistent: 2 };

/**
 * Returns the quarantine's kind of storage if any of the logs would outlive it, and otherwise `null`.
 * The quarantine need not exist yet. Paths that cannot be examined are ignored.
 */
export function volatileQuarantine(
  disk: Disk,
  quarantine: string,
  logPaths: readonly string[],
): Exclude<StorageKind, 'persistent'> | null {
  const kind = orNull(
    () => disk.storageKind?.(existingAncestor(disk, resolve(quarantine))),
    isStorageError,
  );
  if (!kind || kind === 'persistent') return null;
  const isOutlived = logPaths.some((path) => {
    const logKind = orNull(() => disk.storageKind?.(path), isStorageError);
    return logKind && DURABILITY[logKind] > DURABILITY[kind];
  });
  return isOutlived ? kind : null;
}

/** Returns the path itself if it exists. */
export function existingAncestor(disk: Disk, path: string): string {
  return pathExists(disk, path) ? path : existingAncestor(disk, dirname(path));
}

/** Identifies the file system of an existing path. */
export function deviceOf(disk: Disk, path: string): string {
  return itemAt(disk.stat(path).identity.split(':'), 0);
}
