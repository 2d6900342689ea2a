/* A replay can take seconds, and one command needs the Raft state to name the nodes, to preview and to write. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import { isStorageFault } from './member-directory.js';
import { readNode } from './node-directory.js';
import { reportRaftNode, type NodeRaft } from './node-report.js';
import { raftNodeDirectories, readRaft, realPathOf, type RaftState } from './read-raft.js';
import { siblingsOf } from './sibling-directories.js';
import type { RaftFault } from '../../control-plane/raft/node-state.js';

type Stamped<T> = Map<string, { readonly stamp: string; readonly value: T }>;

/** Repeats a replay only if a file has changed, for example because a node ran before the lock was taken. */
export class RaftReplays {
  readonly #states: Stamped<RaftState> = new Map();
  readonly #reports: Stamped<NodeRaft> = new Map();

  /** @throws InvalidInputError as `readRaft` does. */
  read(disk: Disk, paths: readonly string[]): RaftState {
    const directories = paths.flatMap(
      (path) => orNull(() => raftNodeDirectories(disk, path), isStorageError) ?? [path],
    );
    const realPaths = [...new Set(directories.map((path) => realPathOf(disk, path)))].sort();
    const hasFault = (state: RaftState) =>
      [state, ...state.nodes].some(({ faults }) => faults.length > 0);
    return readIfChanged(disk, realPaths, this.#states, () => readRaft(disk, paths), hasFault);
  }

  /** Replays the directory of one node, for a controller that combines the nodes. */
  report(disk: Disk, directory: string): NodeRaft {
    const read = (): NodeRaft => reportRaftNode(disk, readNode(disk, directory));
    const report = readIfChanged(
      disk,
      [directory],
      this.#reports,
      read,
      (one) => faultsOf(one).length > 0,
    );
    // An I/O error or a missing permission can end without a change of the stamp.
    if (faultsOf(report).some(isStorageFault)) {
      this.#reports.delete(keyOf([directory]));
      return report;
    }
    // The stamp does not cover the directories beside this one.
    return { ...report, state: { ...report.state, ...siblingsOf(disk, directory) } };
  }
}

const keyOf = (directories: readonly string[]): string => JSON.stringify(directories);

function faultsOf(report: NodeRaft): RaftFault[] {
  return [report, report.state, ...report.members].flatMap(({ faults }) => faults);
}

const MAX_READINGS = 3;

/**
 * The stamp is taken first, so a change during `read` invalidates its result. Such a change can also look
 * like a fault: a running node moves entries from its WAL to other files, and replaces its snapshot.
 */
function readIfChanged<T>(
  disk: Disk,
  directories: readonly string[],
  cache: Stamped<T>,
  read: () => T,
  hasFault: (value: T) => boolean,
): T {
  const key = keyOf(directories);
  for (let readings = 1; ; readings++) {
    const stamp = raftStamp(disk, directories);
    const latest = cache.get(key);
    if (latest?.stamp === stamp) return latest.value;
    cache.delete(key);
    const value = read();
    cache.set(key, { stamp, value });
    if (!hasFault(value) || readings === MAX_READINGS) return value;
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
