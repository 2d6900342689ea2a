import type { Disk } from '../disk/disk.js';
import { writeFully } from '../disk/durable.js';
import { StorageError } from '../errors.js';

const zeros = Buffer.alloc(1024 * 1024);

/** Overwrites `[from, to)` with zeros. @throws StorageError */
export function writeZeros(disk: Disk, fd: number, from: number, to: number): void {
  for (let at = from; at < to; at += zeros.length) {
    writeFully(disk, fd, zeros.subarray(0, Math.min(zeros.length, to - at)), at);
  }
}

/**
 * Extends a file with zeros, so that appends overwrite allocated blocks. This is only an
 * optimization: on failure, the file is restored to its previous size.
 * @param size current file size in bytes.
 * @param target desired size. The file is never shrunk.
 * @returns `false` if the extension failed and was rolled back.
 * @throws StorageError if the rollback also fails. The file must not be used after that.
 */
export function extendOrRestore(disk: Disk, fd: number, size: number, target: number): boolean {
  try {
    writeZeros(disk, fd, size, target);
    return true;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    disk.truncate(fd, size);
    return false;
  }
}
