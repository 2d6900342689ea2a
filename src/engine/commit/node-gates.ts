import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import type { FileHolder, NamedProcess } from '../../disk/file-holders.js';
import { requireUnused } from '../../disk/in-use.js';
import { MalachiError } from '../../errors.js';
import { isShardName } from '../../format/layout/names.js';
import { checkFormat } from '../copies/log-root.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { WritableRoots } from './writable-roots.js';

/** Whether a node's log root may be worked on, and what stands in the way. */
export interface NodeGate extends NodeRoot {
  /** The root with links resolved; as given if that failed. */
  readonly realRoot: string;
  readonly obstacle: MalachiError | null;
  /** The obstacle, if there is one, bars changes alone: what is there can be read. */
  readonly readable: boolean;
}

export interface GateOptions {
  /** The copies are to be changed: takes the locks, and looks for processes with open files. */
  readonly apply: boolean;
  readonly assumeUnused: boolean;
  readonly ignoreFormat: boolean;
}

export interface OpenGates {
  readonly gates: ReadonlyMap<string, NodeGate>;
  /** Processes that could not be looked at. */
  readonly unseen: readonly NamedProcess[];
  /** Commands of this toolkit that read files there meanwhile. */
  readonly reading: readonly FileHolder[];
  /** Gives the locks back; a second time does nothing. */
  release(): void;
}

/** Opens the way to each node's log root; one that is barred bars no other. */
export function openGates(disk: Disk, nodes: readonly NodeRoot[], options: GateOptions): OpenGates {
  const locks = new WritableRoots(disk);
  const unseen = new Map<number, NamedProcess>();
  const reading = new Map<number, FileHolder>();
  const gates = new Map<string, NodeGate>();
  const release = (): void => locks.release();
  for (const { node, root } of nodes) {
    let realRoot = root;
    let obstacle: MalachiError | null = null;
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
      obstacle = error;
    }
    gates.set(node, { node, root, realRoot, obstacle, readable: isReadable });
  }
  return { gates, unseen: [...unseen.values()], reading: [...reading.values()], release };
}

/** Where the lock is: a shard's directory that was given as a root belongs to the root above it. */
function lockedRoot(realRoot: string): string {
  return isShardName(basename(realRoot)) ? dirname(realRoot) : realRoot;
}
