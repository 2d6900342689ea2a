import { dirname } from 'node:path';
import { StorageError, isStorageError, orNull, unlessMissing } from '../errors.js';
import { accessForDirectory, accessForFile, forAnyGroup, giveAccess } from './access.js';
import type { Disk } from './disk.js';

/** Writes all the bytes, however short the single writes fall. */
export function writeFully(disk: Disk, fd: number, bytes: Uint8Array, position: number): void {
  let doneBytes = 0;
  while (doneBytes < bytes.length) {
    const writtenBytes = disk.write(fd, bytes.subarray(doneBytes), position + doneBytes);
    if (writtenBytes === 0)
      throw new StorageError('EIO', `file descriptor ${fd}`, 'a write made no progress');
    doneBytes += writtenBytes;
  }
}

/** Writes pieces one behind the other, from the file's start. */
export function writeInTurn(disk: Disk, fd: number, pieces: Iterable<Uint8Array>): void {
  let position = 0;
  for (const piece of pieces) {
    writeFully(disk, fd, piece, position);
    position += piece.length;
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
  const access = near ?? disk.stat(dirname(path));
  const permissions = near ? forAnyGroup(near.permissions) : access.permissions & 0o644;
  const fd = disk.open(path, 'create', permissions);
  try {
    giveAccess(disk, fd, near ?? { ...access, permissions: disk.fstat(fd).permissions });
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
  const access = accessForDirectory(disk, standsFor);
  disk.makeDirectory(path, forAnyGroup(access.permissions));
  const fd = disk.open(path, 'read');
  try {
    giveAccess(disk, fd, access);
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
  writeAndClose(disk, createForOwner(disk, path, standsFor), fill);
}

/** Makes what `write` does to an open file durable, and closes the file whatever happens. */
export function writeAndClose<T>(disk: Disk, fd: number, write: (fd: number) => T): T {
  try {
    const result = write(fd);
    disk.sync(fd);
    return result;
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
  orNull(tidyUp, isStorageError);
}

/** @returns whether there was anything to remove. */
export function removeIfThere(disk: Disk, path: string): boolean {
  return unlessMissing(() => disk.unlink(path)) !== null;
}

/** Whether something stands at `path`; a dangling link does. */
export function isThere(disk: Disk, path: string): boolean {
  return unlessMissing(() => disk.lstat(path)) !== null;
}

/** Leaves a file its first bytes, and zeros from there to a size, durably. @throws StorageError `ECHANGED` if it has fewer. */
export function cutFile(disk: Disk, path: string, keepBytes: number, sizeBytes = keepBytes): void {
  writeAndClose(disk, disk.open(path, 'write'), (fd) => {
    const { size } = disk.fstat(fd);
    if (size < keepBytes) {
      throw new StorageError('ECHANGED', path, `${path} became shorter than ${keepBytes} bytes`);
    }
    if (size > keepBytes) disk.truncate(fd, keepBytes);
    if (sizeBytes > keepBytes) disk.truncate(fd, sizeBytes);
  });
}

/** @throws StorageError `ENOSPC` unless so many bytes are free in a directory. */
export function requireRoom(
  disk: Disk,
  directory: string,
  neededBytes: number,
  purpose: string,
  outcome = 'nothing was changed',
): void {
  const freeBytes = disk.freeBytes(directory);
  if (freeBytes >= neededBytes) return;
  const room = `${neededBytes} bytes are needed ${purpose}, ${freeBytes} are free`;
  throw new StorageError('ENOSPC', directory, `${directory}: ${room}; ${outcome}`);
}

/** The path of a directory with every link resolved; `null` if no directory is there. */
export function realDirectory(disk: Disk, path: string): string | null {
  const realPath = unlessMissing(() => disk.realPath(path));
  return realPath !== null && disk.stat(realPath).kind === 'directory' ? realPath : null;
}
