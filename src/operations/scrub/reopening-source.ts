import { StorageError } from '../../errors.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { statRegularFile } from '../../disk/file-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';

/**
 * Reopens the file for each read. A throttled scrub can spend minutes on one file, and an open
 * descriptor would make writing commands refuse that file. Reads fail with `ECHANGED` if the file
 * is modified or replaced.
 */
export class ReopeningSource implements ByteSource {
  readonly path: string;
  /** The file's fingerprint when it was first opened. */
  readonly stamp: string;
  readonly size: number;
  readonly #disk: Disk;

  /** @throws StorageError if the path cannot be opened or is not a file (`EISDIR`, `ENOTREG`). */
  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.path = path;
    const stat = this.#whileOpen((_, now) => now);
    this.stamp = stampOfStat(stat);
    this.size = stat.size;
  }

  readInto(target: Uint8Array, position: number): void {
    for (let doneBytes = 0; doneBytes < target.length;) {
      doneBytes += this.#whileOpen((fd, now) => {
        if (stampOfStat(now) !== this.stamp) throw this.#changed();
        const bytes = this.#disk.read(fd, target.subarray(doneBytes), position + doneBytes);
        if (bytes === 0) throw this.#changed();
        return bytes;
      });
    }
  }

  #whileOpen<T>(use: (fd: number, now: FileStat) => T): T {
    const fd = this.#disk.open(this.path, 'read');
    try {
      return use(fd, statRegularFile(this.#disk, fd, this.path));
    } finally {
      this.#disk.close(fd);
    }
  }

  #changed(): StorageError {
    const message = `${this.path} was written to or replaced while it was read`;
    return new StorageError('ECHANGED', this.path, message);
  }
}

/** A fingerprint that detects modification or replacement, within timestamp resolution. */
export function stampOfStat({ identity, size, mtimeNs }: FileStat): string {
  return `${identity} ${size} ${mtimeNs}`;
}
