/* A replay can take seconds, and one command needs the Raft state to name the nodes, to preview and to write. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import { raftNodeDirectories, readRaft, realPathOf, type RaftState } from './read-raft.js';

/** Repeats a replay only if a file has changed, for example because a node ran before the lock was taken. */
export class RaftReplays {
  readonly #latest = new Map<string, { readonly stamp: string; readonly state: RaftState }>();

  /** @throws InvalidInputError as `readRaft` does. */
  read(disk: Disk, paths: readonly string[]): RaftState {
    const directories = paths.flatMap(
      (path) => orNull(() => raftNodeDirectories(disk, path), isStorageError) ?? [path],
    );
    const realPaths = [...new Set(directories.map((path) => realPathOf(disk, path)))].sort();
    const key = JSON.stringify(realPaths);
    const stamp = raftStamp(disk, realPaths);
    const latest = this.#latest.get(key);
    if (latest?.stamp === stamp) return latest.state;
    const state = readRaft(disk, paths);
    this.#latest.set(key, { stamp, state });
    return state;
  }
}

/** A digest of the names, inodes, sizes and times of the files below some directories. Opens no file. */
export function raftStamp(disk: Disk, directories: readonly string[]): string {
  const hash = createHash('sha256');
  const add = (directory: string): void => {
    const entries = orNull(() => disk.readDirectory(directory), isStorageError) ?? [];
    for (const { name, kind } of entries) {
      const path = join(directory, name);
      const stat = orNull(() => disk.stat(path), isStorageError);
      hash.update(`${path} ${stat?.identity} ${stat?.size} ${stat?.mtimeNs}\n`);
      if (kind === 'directory') add(path);
    }
  };
  directories.forEach(add);
  return hash.digest('hex');
}
