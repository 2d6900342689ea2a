import { join, basename } from 'node:path';
import { isStorageError, orNull } from '../errors.js';
import { LOG_SUFFIX, isForeignDirectory, parseCopyFileName } from '../format/layout/names.js';
import type { Disk, FileStat } from './disk.js';

/** The files that nobody else may have open. */
export interface WatchedFiles {
  /** A log root: a node that runs opens whatever it needs first. */
  readonly root: string;
  /** The copy in it that is to be changed; default: none yet. */
  readonly directory?: string;
}

/** Owners of so many entries of a log root are known for its node's. */
const MOST_ENTRIES = 32;

/** Tells whether an open file is one of a log root, or under another name one of the copy in it. */
export class FilesOfRoot {
  readonly #disk: Disk;
  readonly #root: string;
  /** The copy's files, under whatever name they are open. */
  readonly #identities = new Set<string>();
  /** A node runs as the user that owns the files that it made. */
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
    if (!this.#hasAllOwners) {
      for (const name of this.#disk.someNames(this.#root, MOST_ENTRIES))
        this.#stat(this.#root + name);
      this.#hasAllOwners = true;
    }
    return user !== null && this.#owners.has(user);
  }

  /** @param path an open file's, as the process sees it: a container may have the root mounted anywhere. */
  has(path: string, stat: () => FileStat | null): boolean {
    if (path.startsWith(this.#root)) return true;
    const openFile = stat();
    if (openFile?.kind !== 'file') return false;
    if (this.#identities.has(openFile.identity)) return true;
    const names = path.split('/');
    if (parseCopyFileName(basename(path)) === null) return false;
    // A segment's directory may lie in a shard's.
    return [2, 3].some((depth) => {
      const inRoot = names.slice(-depth).join('/');
      return this.#stat(this.#root + inRoot)?.identity === openFile.identity;
    });
  }

  #stat(path: string): FileStat | null {
    const stat = orNull(() => this.#disk.lstat(path), isStorageError);
    if (stat) this.#owners.add(stat.ownerId);
    return stat;
  }
}

/**
 * The log files in a directory of segments, or of one segment's files, and in those below it.
 *
 * @throws StorageError if the log root or the copy cannot be listed: nobody was asked about their files then.
 */
export function* logFilesBelow(
  disk: Disk,
  directory: string,
  watchedFiles: WatchedFiles,
): Generator<string> {
  const list = () => disk.readDirectory(directory);
  // What has gone, or is nobody's business, is no reason to stop.
  const isWatched = directory === watchedFiles.root || directory === watchedFiles.directory;
  for (const { name, kind, utf8 } of isWatched ? list() : (orNull(list, isStorageError) ?? [])) {
    const path = join(directory, name);
    if (isForeignDirectory(name)) continue;
    if (kind === 'directory' && utf8) yield* logFilesBelow(disk, path, watchedFiles);
    else if (kind === 'file' && utf8 && name.endsWith(LOG_SUFFIX)) yield path;
  }
}

function withSlash(directory: string): string {
  return directory.endsWith('/') ? directory : `${directory}/`;
}
