import { sumOf } from '../basics/lists.js';
import type { Disk, FileStat } from './disk.js';
import { overlay } from './overlay.js';

interface SparseTail {
  readonly start: number;
  readonly end: number;
}

/**
 * Reads the unwritten ends of private temporary files without a system call. The kernel would
 * allocate and clear a cache page for each page of such a hole. A tail is forgotten when its file
 * is opened for writing.
 */
export class SparseTails {
  readonly disk: Disk;
  /** By file version. */
  readonly #tails = new Map<string, SparseTail>();
  /** The versions of the files that are open for reading, by descriptor. */
  readonly #readers = new Map<number, string>();

  constructor(disk: Disk) {
    this.disk = overlay(disk, {
      open: (path, mode, permissions) => {
        const fd = disk.open(path, mode, permissions);
        if (this.#tails.size === 0) return fd;
        const version = versionOf(disk.fstat(fd));
        if (mode === 'read') this.#readers.set(fd, version);
        else this.#tails.delete(version);
        return fd;
      },
      close: (fd) => {
        this.#readers.delete(fd);
        disk.close(fd);
      },
      read: (fd, target, position) => {
        const version = this.#readers.get(fd);
        const tail = version === undefined ? undefined : this.#tails.get(version);
        if (!tail || position >= tail.end) return disk.read(fd, target, position);
        if (position < tail.start)
          return disk.read(fd, target.subarray(0, tail.start - position), position);
        return target.subarray(0, tail.end - position).fill(0).length;
      },
    });
  }

  /** Declares that a closed file has only zeros from `start` on. */
  add(path: string, start: number): void {
    const stat = this.disk.stat(path);
    if (start < stat.size) this.#tails.set(versionOf(stat), { start, end: stat.size });
  }

  /** Where a file's tail starts; the file's size if it has none. */
  startOf(stat: FileStat): number {
    return this.#tails.get(versionOf(stat))?.start ?? stat.size;
  }

  /** The total size of the tails. */
  get bytes(): number {
    return sumOf(this.#tails.values(), ({ start, end }) => end - start);
  }

  clear(): void {
    this.#tails.clear();
  }
}

/** Survives a rename, and is the same through every link to the file. */
function versionOf({ identity, birthNs, mtimeNs }: FileStat): string {
  return `${identity} ${birthNs} ${mtimeNs}`;
}
