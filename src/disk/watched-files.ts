import { join, basename } from 'node:path';
import { childPath } from '../basics/paths.js';
import { isStorageError, orNull } from '../errors.js';
import { LOG_SUFFIX, isForeignDirectory, parseCopyFileName } from '../format/layout/names.js';
import type { Disk, FileStat } from './disk.js';

/** The files that no other process may have open. */
export interface WatchedFiles {
  /** The entire log directory is watched, because a running node can open any copy at any time. */
  readonly root: string;
  /** The copy about to be changed, if known. */
  readonly directory?: string;
  /** Other paths to `root`. If one is a link, the node's Raft directory may be beside the link. */
  readonly aliases?: readonly string[] | undefined;
  /** Directories that may hold the node's Raft WAL, in addition to those beside `root`. */
  readonly raftDirectories?: readonly string[] | undefined;
  /** The node's name, if known. It identifies the node's WAL if no Raft directory is named or beside `root`. */
  readonly node?: string | undefined;
}

/** How many entries of a log directory are sampled to find the node's user. */
const MAX_SAMPLED_ENTRIES = 32;

/** Matches open files against a log directory, and against other paths to the watched copy. */
export class FilesOfRoot {
  readonly #disk: Disk;
  readonly #root: string;
  /** Device and inode of each of the copy's files. */
  readonly #identities = new Set<string>();
  /** The owners of the files. The node is assumed to run as one of them. */
  readonly #owners = new Set<number>();
  #hasAllOwners = false;

  constructor(disk: Disk, { root, directory }: WatchedFiles) {
    this.#disk = disk;
    this.#root = withSlash(disk.realPath(root));
    this.#owners.add(disk.stat(root).ownerId);
    if (directory === undefined) return;
    for (const { name, kind, utf8 } of disk.readDirectory(directory)) {
      if (kind !== 'file' || !utf8) continue;
      const { identity, ownerId } = disk.lstat(join(directory, name));
      this.#identities.add(identity);
      this.#owners.add(ownerId);
    }
  }

  isOwner(user: number | null): boolean {
    if (user === null) return false;
    if (!this.#owners.has(user) && !this.#hasAllOwners) {
      for (const name of this.#disk.someNames(this.#root, MAX_SAMPLED_ENTRIES))
        this.#stat(this.#root + name);
      this.#hasAllOwners = true;
    }
    return this.#owners.has(user);
  }

  /** @param path as the other process sees it. A container can mount the volume anywhere. */
  has(path: string, stat: () => FileStat | null): boolean {
    const openFile = stat();
    if (path.startsWith(this.#root)) return !this.#isOtherFile(path, openFile);
    if (openFile?.kind !== 'file') return false;
    if (this.#identities.has(openFile.identity)) return true;
    const names = path.split('/');
    if (parseCopyFileName(basename(path)) === null) return false;
    // The segment directory may be inside a shard directory.
    return [2, 3].some((depth) => {
      const inRoot = names.slice(-depth).join('/');
      return this.#stat(this.#root + inRoot)?.identity === openFile.identity;
    });
  }

  /** A process in another mount namespace can have a different volume at the same path. */
  #isOtherFile(path: string, openFile: FileStat | null): boolean {
    // A deleted file has no path to compare, so it counts.
    if (!openFile || openFile.linkCount === 0) return false;
    return this.#stat(path)?.identity !== openFile.identity;
  }

  #stat(path: string): FileStat | null {
    const stat = orNull(() => this.#disk.lstat(path), isStorageError);
    if (stat) this.#owners.add(stat.ownerId);
    return stat;
  }
}

/**
 * Lists the log files under a directory, recursively.
 *
 * @throws StorageError if the log directory or the watched copy cannot be listed, since its files
 *   would go unchecked.
 */
export function* logFilesBelow(
  disk: Disk,
  directory: string,
  watchedFiles: WatchedFiles,
): Generator<string> {
  const list = () => disk.readDirectory(directory);
  // Other directories are skipped if they have vanished or are unreadable.
  const isWatched = directory === watchedFiles.root || directory === watchedFiles.directory;
  for (const { name, kind, utf8 } of isWatched ? list() : (orNull(list, isStorageError) ?? [])) {
    const isLog = kind === 'file' && name.endsWith(LOG_SUFFIX);
    if (!utf8 || !(isLog || kind === 'directory') || isForeignDirectory(name)) continue;
    const path = childPath(directory, name);
    if (isLog) yield path;
    else yield* logFilesBelow(disk, path, watchedFiles);
  }
}

function withSlash(directory: string): string {
  return directory.endsWith('/') ? directory : `${directory}/`;
}
