/*
 * Writes that survive a power failure. `write-file-atomic` 8 is not used: it does not sync the directory, so a power
 * failure can lose the rename. It also bypasses fault injection.
 */
import { dirname } from 'node:path';
import { StorageError, isStorageError, orNull, unlessMissing } from '../errors.js';
import { accessForDirectory, accessForFile, forAnyGroup, applyAccess } from './access.js';
import type { Disk } from './disk.js';

/** Writes all the bytes, continuing after short writes. */
export function writeFully(disk: Disk, fd: number, bytes: Uint8Array, position: number): void {
  let doneBytes = 0;
  while (doneBytes < bytes.length) {
    const writtenBytes = disk.write(fd, bytes.subarray(doneBytes), position + doneBytes);
    if (writtenBytes === 0)
      throw new StorageError('EIO', `file descriptor ${fd}`, 'a write made no progress');
    doneBytes += writtenBytes;
  }
}

/** Writes chunks consecutively from the start of the file. */
export function writeChunks(disk: Disk, fd: number, pieces: Iterable<Uint8Array>): void {
  let position = 0;
  for (const piece of pieces) {
    writeFully(disk, fd, piece, position);
    position += piece.length;
  }
}

/**
 * Creates and fsyncs a new file. The caller must fsync the directory.
 *
 * @param finalPath the final path, which determines the owner and permissions.
 */
export function createFile(
  disk: Disk,
  path: string,
  bytes: Uint8Array,
  finalPath: string = path,
): void {
  fillNewFile(disk, path, finalPath, (fd) => {
    writeFully(disk, fd, bytes, 0);
  });
}

/**
 * Creates an empty file that the node can use, copying the owner and permissions from the file it
 * will replace or from nearby files.
 *
 * @param finalPath the final path.
 * @returns a descriptor that the caller must close.
 */
export function createForOwner(disk: Disk, path: string, finalPath: string = path): number {
  const near = accessForFile(disk, finalPath);
  const access = near ?? disk.stat(dirname(path));
  const permissions = near ? forAnyGroup(near.permissions) : access.permissions & 0o644;
  const fd = disk.open(path, 'create', permissions);
  try {
    applyAccess(disk, fd, near ?? { ...access, permissions: disk.fstat(fd).permissions });
    return fd;
  } catch (error) {
    disk.close(fd);
    throw error;
  }
}

/**
 * Creates a directory with the owner and permissions of its sibling segments or its parent. The
 * caller must fsync the parent.
 *
 * @param finalPath the path that determines the owner and permissions.
 */
export function makeDirectoryForOwner(disk: Disk, path: string, finalPath: string = path): void {
  const access = accessForDirectory(disk, finalPath);
  disk.makeDirectory(path, forAnyGroup(access.permissions));
  const fd = disk.open(path, 'read');
  try {
    applyAccess(disk, fd, access);
  } finally {
    disk.close(fd);
  }
}

/** Creates a file, calls `fill` and fsyncs the file. The caller must fsync the directory. */
export function fillNewFile(
  disk: Disk,
  path: string,
  finalPath: string,
  fill: (fd: number) => void,
): void {
  writeAndClose(disk, createForOwner(disk, path, finalPath), fill);
}

/** Calls `write` and fsyncs. Always closes the descriptor. */
export function writeAndClose<T>(disk: Disk, fd: number, write: (fd: number) => T): T {
  try {
    const result = write(fd);
    disk.sync(fd);
    return result;
  } finally {
    disk.close(fd);
  }
}

/** Suffix of the temporary file used for an atomic replacement. */
export const TEMPORARY_SUFFIX = '.malachi-tmp';

/**
 * Replaces a file atomically and durably: a crash leaves either the old or the new contents.
 * Removes any temporary file left by an earlier crash.
 */
export function replaceFile(disk: Disk, path: string, bytes: Uint8Array): void {
  replaceFileWith(disk, path, (fd) => {
    writeFully(disk, fd, bytes, 0);
  });
}

/** Like `replaceFile`, with the contents written by `fill`. */
export function replaceFileWith(disk: Disk, path: string, fill: (fd: number) => void): void {
  const temporary = `${path}${TEMPORARY_SUFFIX}`;
  removeIfExists(disk, temporary);
  try {
    fillNewFile(disk, temporary, path, fill);
    disk.rename(temporary, path);
  } catch (error) {
    if (error instanceof StorageError) bestEffort(() => removeIfExists(disk, temporary));
    throw error;
  }
  disk.syncDirectory(dirname(path));
}

/** Runs a cleanup and ignores its storage errors, so that they do not mask the original error. */
export function bestEffort(tidyUp: () => void): void {
  orNull(tidyUp, isStorageError);
}

/** @returns whether there was anything to remove. */
export function removeIfExists(disk: Disk, path: string): boolean {
  return unlessMissing(() => disk.unlink(path)) !== null;
}

/** Whether the path exists. A dangling symlink counts. */
export function pathExists(disk: Disk, path: string): boolean {
  return unlessMissing(() => disk.lstat(path)) !== null;
}

/**
 * Truncates a file to `keepBytes`, pads it with zeros to `sizeBytes`, and fsyncs it.
 *
 * @throws StorageError `ECHANGED` if the file is shorter than `keepBytes`.
 */
export function truncateFile(
  disk: Disk,
  path: string,
  keepBytes: number,
  sizeBytes = keepBytes,
): void {
  writeAndClose(disk, disk.open(path, 'write'), (fd) => {
    const { size } = disk.fstat(fd);
    if (size < keepBytes) {
      throw new StorageError('ECHANGED', path, `${path} became shorter than ${keepBytes} bytes`);
    }
    if (size > keepBytes) disk.truncate(fd, keepBytes);
    if (sizeBytes > keepBytes) disk.truncate(fd, sizeBytes);
  });
}

/** For scratch files. @throws StorageError `ENOSPC` if fewer than `neededBytes` are free. */
export function requireFreeSpace(
  disk: Disk,
  directory: string,
  neededBytes: number,
  purpose: string,
  outcome: string,
): void {
  const freeBytes = disk.freeBytes(directory);
  if (freeBytes >= neededBytes) return;
  const shortage = `${neededBytes} bytes are needed ${purpose}, ${freeBytes} are free`;
  throw new StorageError('ENOSPC', directory, `${directory}: ${shortage}; ${outcome}`);
}

/** Resolves symlinks; `null` if the path is missing or is not a directory. */
export function realDirectory(disk: Disk, path: string): string | null {
  const realPath = unlessMissing(() => disk.realPath(path));
  return realPath !== null && disk.stat(realPath).kind === 'directory' ? realPath : null;
}
