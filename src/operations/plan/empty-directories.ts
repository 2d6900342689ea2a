import { basename, dirname } from 'node:path';
import type { Disk, FileStat } from '../../disk/disk.js';
import { overlay } from '../../disk/overlay.js';

/**
 * Empty directories that exist only in memory. On disk, each would take a block, so a staging area
 * would grow with the number of healthy segments.
 */
export class EmptyDirectories {
  /** Shows the directories among the real entries of their parents. Nothing can be written in them. */
  readonly disk: Disk;
  readonly #namesByParent = new Map<string, Set<string>>();

  constructor(disk: Disk) {
    const statOf = (path: string): FileStat => ({ ...disk.stat(dirname(path)), identity: path });
    const namesIn = (parent: string): string[] => [...(this.#namesByParent.get(parent) ?? [])];
    this.disk = overlay(disk, {
      stat: (path) => (this.#has(path) ? statOf(path) : disk.stat(path)),
      lstat: (path) => (this.#has(path) ? statOf(path) : disk.lstat(path)),
      realPath: (path) => (this.#has(path) ? path : disk.realPath(path)),
      someNames: (path, count) =>
        this.#has(path) ? [] : [...disk.someNames(path, count), ...namesIn(path)].slice(0, count),
      readDirectory: (path) =>
        this.#has(path)
          ? []
          : disk
              .readDirectory(path)
              .concat(namesIn(path).map((name) => ({ name, kind: 'directory', utf8: true }))),
    });
  }

  /** @param path a real path that is unused on disk. Its parent must exist on disk. */
  add(path: string): void {
    const names = this.#namesByParent.get(dirname(path)) ?? new Set();
    this.#namesByParent.set(dirname(path), names.add(basename(path)));
  }

  delete(path: string): void {
    this.#namesByParent.get(dirname(path))?.delete(basename(path));
  }

  #has(path: string): boolean {
    return this.#namesByParent.get(dirname(path))?.has(basename(path)) === true;
  }
}
