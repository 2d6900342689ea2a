/* Predicts, without writing, the permission errors that would stop a change halfway. */
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { StorageError, hasCode, isMissing, isStorageError, orNull } from '../../errors.js';
import type { ChangeStep } from '../../policy/changes/copy-change.js';
import { isInPlace } from './linked-files.js';

/** @throws StorageError if an existing file or directory cannot be written. */
export function requireWritable(disk: Disk, path: string): void {
  try {
    disk.checkWritable?.(path);
  } catch (error) {
    if (isMissing(error)) return;
    if (!isStorageError(error)) throw error;
    const advice =
      error.code === 'EROFS'
        ? 'mount the volume read-write'
        : "make it writable, or run the command as the node's user";
    const message = `${path}: cannot be written (${error.code}): ${advice}`;
    throw new StorageError(error.code, path, message, { cause: error });
  }
}

/** A file without write permission can still be replaced or removed. An immutable file cannot. */
export function requireReplaceable(disk: Disk, path: string): void {
  orNull(() => requireWritable(disk, path), hasCode('EACCES'));
}

/** Checks a file that is to be truncated or appended to. */
export function requireWritableInPlace(disk: Disk, path: string): void {
  const stat = orNull(() => disk.lstat(path), isMissing);
  // The change goes to a private copy, which has the same permissions.
  const getsWritableCopy = stat && stat.linkCount > 1 && (stat.permissions & 0o200) !== 0;
  (getsWritableCopy ? requireReplaceable : requireWritable)(disk, path);
}

export function canWriteInPlace(disk: Disk, path: string): boolean {
  return orNull(() => requireWritableInPlace(disk, path), isStorageError) !== null;
}

/** @throws StorageError if the copy's directory, or a file that the steps change, is not writable. */
export function requireWritableSteps(
  disk: Disk,
  directory: string,
  steps: readonly ChangeStep[],
): void {
  if (steps.length > 0) requireWritable(disk, directory);
  for (const step of steps)
    (isInPlace(step) ? requireWritableInPlace : requireReplaceable)(
      disk,
      join(directory, step.name),
    );
}
