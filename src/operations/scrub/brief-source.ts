import { StorageError } from '../../errors.js';
import type { Disk, FileStat } from '../../disk/disk.js';
import { statRegularFile } from '../../disk/file-source.js';
import type { ByteSource } from '../../format/scan/byte-source.js';

/**
 * A file that is open only while a piece of it is read: at a low rate a scrub takes minutes for one, and whoever wants to change
 * it has to know that nobody has it open. A file that was written to, or replaced, ends the reading.
 */
export class BriefSource implements ByteSource {
  readonly path: string;
  /** As it was when it was first opened. */
  readonly stamp: string;
  readonly size: number;
  readonly #disk: Disk;

  /** @throws StorageError if it cannot be opened, or is no regular file (`EISDIR`, `ENOTREG`). */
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

/** Tells a file that was written to, or took the place of another, as far as its times do. */
export function stampOfStat({ identity, size, mtimeNs }: FileStat): string {
  return `${identity} ${size} ${mtimeNs}`;
}
