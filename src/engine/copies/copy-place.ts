import { dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { makeDirectoryForOwner, pathExists } from '../../disk/durable.js';

/** Durably creates a segment or shard directory for the node's user. Returns whether it did. */
export function makeIfMissing(disk: Disk, directory: string): boolean {
  if (pathExists(disk, directory)) return false;
  makeDirectoryForOwner(disk, directory);
  disk.syncDirectory(dirname(directory));
  return true;
}

/** Durably removes a directory, unless it is missing or has entries. */
export function removeIfEmpty(disk: Disk, directory: string): void {
  if (!pathExists(disk, directory) || disk.someNames(directory, 1).length > 0) return;
  disk.removeDirectory(directory);
  disk.syncDirectory(dirname(directory));
}
