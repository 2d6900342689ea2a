import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import type { FileHolder, NamedProcess } from '../../disk/file-holders.js';
import { requireUnused } from '../../disk/in-use.js';
import { MalachiError } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import { checkFormat } from '../copies/log-root.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { WritableRoots } from './writable-roots.js';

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

export interface AcquiredNodes {
  readonly gates: ReadonlyMap<string, NodeAccess>;
  /** Processes whose open files could not be inspected. */
  readonly unseen: readonly NamedProcess[];
  /** Other `malachi` commands that are reading these directories. */
  readonly reading: readonly FileHolder[];
  /** Releases the locks. Idempotent. */
  release(): void;
}

/** Checks each log directory and, with `apply`, locks it. A failure affects only that node. */
export function acquireNodes(
  disk: Disk,
  nodes: readonly NodeRoot[],
  options: NodeAccessOptions,
): AcquiredNodes {
  const locks = new WritableRoots(disk);
  const unseen = new Map<number, NamedProcess>();
  const reading = new Map<number, FileHolder>();
  const gates = new Map<string, NodeAccess>();
  const release = (): void => locks.release();
  for (const { node, root } of nodes) {
    let realRoot = root;
    let accessError: MalachiError | null = null;
    let isReadable = false;
    try {
      realRoot = disk.realPath(root);
      if (!options.ignoreFormat) checkFormat(disk, lockedRoot(realRoot));
      isReadable = true;
      if (options.apply) {
        locks.lock(lockedRoot(realRoot));
        const bystanders = requireUnused(disk, { root: resolve(root) }, options.assumeUnused);
        for (const bystander of bystanders.unseen) unseen.set(bystander.pid, bystander);
        for (const bystander of bystanders.reading) reading.set(bystander.pid, bystander);
      }
    } catch (error) {
      if (!(error instanceof MalachiError)) {
        release();
        throw error;
      }
      accessError = error;
    }
    gates.set(node, { node, root, realRoot, accessError, readable: isReadable });
  }
  return { gates, unseen: [...unseen.values()], reading: [...reading.values()], release };
}

/** Returns the directory to lock. A shard uses the lock of its parent log directory. */
function lockedRoot(realRoot: string): string {
  return isShardName(basename(realRoot)) ? dirname(realRoot) : realRoot;
}
