import { basename, dirname, resolve } from 'node:path';
import type { Disk, FileStat } from './disk.js';
import { pathExists } from './durable.js';
import { overlay } from './overlay.js';

/**
 * Empty directories that exist only in memory.
 */
export class EmptyDirectories {
  /** Shows the directories among the real entries of their parents. Nothing can be written in them. */
  readonly disk: Disk;
  readonly #namesByParent = new Map<string, Set<string>>();

  /** @param owner by default, the owner of the parent. */
  constructor(disk: Disk, owner?: Pick<FileStat, 'ownerId' | 'groupId'>) {
    const statOf = (path: string): FileStat => ({
      ...disk.stat(dirname(path)),
      ...owner,
      identity: `${disk.stat(dirname(path)).identity}:${resolve(path)}`,
    });
    const namesIn = (parent: string): string[] => [
      ...(this.#namesByParent.get(resolve(parent)) ?? []),
    ];
    this.disk = overlay(disk, {
      stat: (path) => (this.#has(path) ? statOf(path) : disk.stat(path)),
      lstat: (path) => (this.#has(path) ? statOf(path) : disk.lstat(path)),
      freeBytes: (path, user) => disk.freeBytes(this.#has(path) ? dirname(path) : path, user),
      sharedFileSystem: (path) =>
        disk.sharedFileSystem?.(this.#has(path) ? dirname(path) : path) ?? null,
      realPath: (path) => (this.#has(path) ? resolve(path) : disk.realPath(path)),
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
    const absolute = resolve(path);
    return this.#namesByParent.get(dirname(absolute))?.has(basename(absolute)) === true;
  }
}

/** Shows a directory that does not exist yet as empty. */
export function withDirectory(
  disk: Disk,
  path: string,
  owner: Pick<FileStat, 'ownerId' | 'groupId'>,
): Disk {
  if (pathExists(disk, path)) return disk;
  const directories = new EmptyDirectories(disk, owner);
  directories.add(resolve(path));
  return directories.disk;
}
