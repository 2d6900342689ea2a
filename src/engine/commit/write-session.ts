/* The locks and access checks that every writing command uses. */
import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import type { FileHolder, NamedProcess } from '../../disk/file-holders.js';
import { requireUnused } from '../../disk/in-use.js';
import { lockLogRoot, type LogRootLock } from '../../disk/lock.js';
import { MalachiError } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { checkFormat } from '../copies/log-root.js';
import type { OnInterrupt } from '../runtime/interrupt.js';
import type { WatchedFiles } from '../../disk/watched-files.js';

/** The result of the access checks on a node's log directory. */
export interface NodeAccess extends NodeRoot {
  /** The log directory with symlinks resolved, or as given if resolving failed. */
  readonly realRoot: string;
  /** The first check that failed; `null` if all passed. */
  readonly accessError: MalachiError | null;
  /** The directory can be read, even if an error prevents writing. */
  readonly readable: boolean;
}

export interface NodeAccessOptions {
  /** Prepare for writing: take the locks and check for open files. */
  readonly apply: boolean;
  readonly assumeUnused: boolean;
  readonly ignoreFormat: boolean;
}

/** The caller's side of a session. */
export interface SessionListener {
  /** Needed unless the session ends before the event loop runs again. */
  readonly onInterrupt?: OnInterrupt;
  /** Reports processes whose open files could not be inspected. */
  readonly unseen?: (processes: readonly NamedProcess[]) => void;
  /** Reports other `malachi` commands that are reading the log directories. */
  readonly reading?: (processes: readonly FileHolder[]) => void;
}

/** For each locked log directory, by its real path: the paths by which its node was given. */
const sessionPaths = new Map<string, WatchedFiles>();

/**
 * Adds what the session that holds the lock knows about the node. The real path of a log directory
 * does not lead to the Raft WAL if the directory is a link, or if the Raft state is stored elsewhere.
 */
export function withSessionPaths(watched: WatchedFiles): WatchedFiles {
  const { root, raftDirectories = [] } = sessionPaths.get(watched.root) ?? { root: watched.root };
  return {
    ...watched,
    root,
    raftDirectories: [...raftDirectories, ...(watched.raftDirectories ?? [])],
  };
}

/** Holds the locks of one command until `close` is called or the process is interrupted. */
export class WriteSession {
  readonly #disk: Disk;
  readonly #listener: SessionListener;
  readonly #locks = new Map<string, LogRootLock | MalachiError>();
  #unregister: (() => void) | undefined;

  constructor(disk: Disk, listener: SessionListener = {}) {
    this.#disk = disk;
    this.#listener = listener;
    this.#unregister = listener.onInterrupt?.(() => this.#release());
  }

  /**
   * Locks a log directory, unless this session has already done so.
   *
   * @throws RefusedError `ELOCKED`, StorageError. Later calls rethrow without retrying.
   */
  lock(root: string): void {
    const lock = this.#locks.get(root) ?? orError(() => lockLogRoot(this.#disk, root));
    this.#locks.set(root, lock);
    if (lock instanceof MalachiError) throw lock;
  }

  /** Checks each log directory and, with `apply`, locks it. A failure affects only that node. */
  acquire(
    nodes: readonly (NodeRoot & Pick<WatchedFiles, 'raftDirectories'>)[],
    options: NodeAccessOptions,
  ): Map<string, NodeAccess> {
    const disk = this.#disk;
    const unseen = new Map<number, NamedProcess>();
    const reading = new Map<number, FileHolder>();
    const accessByNode = new Map<string, NodeAccess>();
    for (const { node, root, raftDirectories } of nodes) {
      let realRoot = root;
      let readable = false;
      const accessError = orError(() => {
        realRoot = disk.realPath(root);
        if (!options.ignoreFormat) checkFormat(disk, lockedRoot(realRoot));
        readable = true;
        if (!options.apply) return null;
        this.lock(lockedRoot(realRoot));
        const watched = { root: resolve(root), raftDirectories };
        if (lockedRoot(realRoot) === realRoot) sessionPaths.set(realRoot, watched);
        const bystanders = requireUnused(disk, watched, options.assumeUnused);
        for (const bystander of bystanders.unseen) unseen.set(bystander.pid, bystander);
        for (const bystander of bystanders.reading) reading.set(bystander.pid, bystander);
        return null;
      });
      accessByNode.set(node, { node, root, realRoot, accessError, readable });
    }
    this.#listener.unseen?.([...unseen.values()]);
    this.#listener.reading?.([...reading.values()]);
    return accessByNode;
  }

  /** Releases the locks. Idempotent. */
  close(): void {
    this.#release();
    this.#unregister?.();
    this.#unregister = undefined;
  }

  #release(): void {
    for (const [root, lock] of this.#locks) {
      if (lock instanceof MalachiError) continue;
      sessionPaths.delete(root);
      lock.release();
    }
    this.#locks.clear();
  }
}

function orError<T>(work: () => T): T | MalachiError {
  try {
    return work();
  } catch (error) {
    if (error instanceof MalachiError) return error;
    throw error;
  }
}

/** Returns the directory to lock. A shard uses the lock of its parent log directory. */
function lockedRoot(realRoot: string): string {
  return isShardName(basename(realRoot)) ? dirname(realRoot) : realRoot;
}
