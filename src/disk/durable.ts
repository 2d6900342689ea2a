import { dirname } from 'node:path';
import { StorageError } from '../errors.js';
import { accessForDirectory, accessForFile, forAnyGroup, giveAccess } from './access.js';
import type { Disk } from './disk.js';

/** Writes all the bytes, however short the single writes fall. */
export function writeFully(disk: Disk, fd: number, bytes: Uint8Array, position: number): void {
  let done = 0;
  while (done < bytes.length) {
    const written = disk.write(fd, bytes.subarray(done), position + done);
    if (written === 0)
      throw new StorageError('EIO', `file descriptor ${fd}`, 'a write made no progress');
    done += written;
  }
}

/**
 * Creates a file that was not there, with these bytes, and makes the bytes durable (not yet the name).
 *
 * @param standsFor the name that it is to have later, whose owner and permissions it gets.
 */
export function createFile(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  standsFor: string = path,
): void {
  fillNewFile(disk, path, standsFor, (fd) => {
    writeFully(disk, fd, bytes, 0);
  });
}

/**
 * Creates an empty file that a node can go on with: its owner and permissions are those of the file that it is to
 * replace, or of its neighbours.
 *
 * @param standsFor the name that it is to have later.
 * @returns its descriptor, to be closed by the caller.
 */
export function createForOwner(disk: Disk, path: string, standsFor: string = path): number {
  const near = accessForFile(disk, standsFor);
  const due = near ?? disk.stat(dirname(path));
  const permissions = near ? forAnyGroup(near.permissions) : due.permissions & 0o644;
  const fd = disk.open(path, 'create', permissions);
  try {
    giveAccess(disk, fd, near ?? { ...due, permissions: disk.fstat(fd).permissions });
    return fd;
  } catch (error) {
    disk.close(fd);
    throw error;
  }
}

/**
 * Makes a directory with the owner and the permissions of the segment directories beside it, or of its parent; not
 * yet durable.
 *
 * @param standsFor another place, whose neighbours count.
 */
export function makeDirectoryForOwner(disk: Disk, path: string, standsFor: string = path): void {
  const due = accessForDirectory(disk, standsFor);
  disk.makeDirectory(path, forAnyGroup(due.permissions));
  const fd = disk.open(path, 'read');
  try {
    giveAccess(disk, fd, due);
  } finally {
    disk.close(fd);
  }
}

/** Creates a file with the bytes that `fill` writes, and makes them durable (not yet the name). */
export function fillNewFile(
  disk: Disk,
  path: string,
  standsFor: string,
  fill: (fd: number) => void,
): void {
  const fd = createForOwner(disk, path, standsFor);
  try {
    fill(fd);
    disk.sync(fd);
  } finally {
    disk.close(fd);
  }
}

/** Ends the name of a file that is to take another's place. */
export const TEMPORARY_SUFFIX = '.malachi-tmp';

/**
 * Puts these bytes in the place of whatever stands at `path`: a crash leaves the old file or the new one,
 * never a mixture. Durable when it returns. A temporary file left by an earlier crash is taken over.
 */
export function replaceFile(disk: Disk, path: string, bytes: Uint8Array): void {
  replaceFileWith(disk, path, (fd) => {
    writeFully(disk, fd, bytes, 0);
  });
}

/** The same for bytes that `fill` writes into the new file. */
export function replaceFileWith(disk: Disk, path: string, fill: (fd: number) => void): void {
  const temporary = `${path}${TEMPORARY_SUFFIX}`;
  removeIfThere(disk, temporary);
  try {
    fillNewFile(disk, temporary, path, fill);
    disk.rename(temporary, path);
  } catch (error) {
    if (error instanceof StorageError) attempt(() => removeIfThere(disk, temporary));
    throw error;
  }
  disk.syncDirectory(dirname(path));
}

/** Tidies up after an error as far as that is possible: the first error is the one to tell. */
export function attempt(tidyUp: () => void): void {
  try {
    tidyUp();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
  }
}

/** Whether an error says that the name is not there. */
export function isMissing(error: unknown): boolean {
  return error instanceof StorageError && (error.code === 'ENOENT' || error.code === 'ENOTDIR');
}

/** What `look` gives; `null` if what it looks at is not there. */
export function unlessMissing<T>(look: () => T): T | null {
  try {
    return look();
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

/** @returns whether there was anything to remove. */
export function removeIfThere(disk: Disk, path: string): boolean {
  try {
    disk.unlink(path);
    return true;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}

/** Whether something stands at `path`; a dangling link does. */
export function isThere(disk: Disk, path: string): boolean {
  try {
    disk.lstat(path);
    return true;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  }
}
