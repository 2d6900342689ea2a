import { homedir } from 'node:os';
import { join } from 'node:path';
import type { GenericSchema } from 'valibot';
import type { WriteSession } from '../../engine/commit/write-session.js';
import type { Disk } from '../../disk/disk.js';
import type { RaftReplays } from '../../engine/raft/raft-replays.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import { InvalidInputError } from '../../errors.js';
import type { Target } from '../messages.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { requireOwnVolume } from '../../engine/cluster/volumes.js';

/** What a procedure needs, whether it runs in `malachi agent` or in the controller. */
export interface Agent {
  readonly disk: Disk;
  readonly target: Target;
  /** The log directory exists only in `disk`'s view. */
  readonly lacksRoot?: boolean;
  readonly version: string;
  readonly runner: JobRunner;
  readonly onInterrupt: OnInterrupt;
  /** By node, the locks that are held from one call to the next. */
  readonly locks: Map<string, WriteSession>;
  /** The replays of earlier calls. `apply` needs the Raft state for its check and its final diagnosis. */
  readonly replays: RaftReplays;
  /** How long the controller may be silent before the locks are released. Absent in the controller. */
  readonly lockExpirySeconds?: number;
  /** Reports work that the runner does not count. */
  advance(amount: number): void;
  /** Sends a block to the controller. The caller may reuse the buffer afterwards. */
  send(bytes: Uint8Array): Promise<void>;
  /** The block is valid until the next call. @throws StorageError if the controller has no more blocks. */
  receive(): Promise<Uint8Array>;
}

/** An operation that runs on a node's host. Its input and output must be JSON values or bigints. */
export interface Procedure<Input = unknown, Output = unknown> {
  /** The agent looks the procedure up by this name. */
  readonly name: string;
  /** A procedure that can write is not retried, because its first result would be lost. */
  readonly isReadOnly: boolean;
  /** Whether the procedure leaves the log directory locked for a later call, or ends such a lock. */
  readonly locking?: 'holds' | 'releases';
  readonly request: GenericSchema<unknown, Input>;
  readonly response: GenericSchema<unknown, Output>;
  /** The total size of the blocks that the controller accepts. By default it accepts none. */
  readonly maxBlockBytes?: number;
  run(agent: Agent, input: Input): Promise<Output>;
}

/** The target's volume, with the directories in which `ra_dir` can have the node's WAL. */
export function volumeOf({ target }: Pick<Agent, 'target'>): NodeRoot {
  const { node, root, raDir } = target;
  const raftDirectories = raDir === null ? target.raftDirectories : [raDir, join(raDir, node)];
  return { node, root, raftDirectories };
}

/** @throws InvalidInputError if the target is another node's volume. With `ra_dir`, the volume names no node. */
export function requireOwnTarget({ disk, target }: Agent): void {
  if (target.raDir === null) requireOwnVolume(disk, target, target.newName);
}

/**
 * The target's path. No shell has expanded a leading tilde.
 *
 * @throws InvalidInputError for a tilde if the user has neither `HOME` nor an account.
 */
export function ownPath({ target: { root } }: Agent): string {
  try {
    return root.replace(/^~(?=\/|$)/, () => homedir());
  } catch {
    throw new InvalidInputError(
      `${root}: the user on this host has no home directory. Give an absolute path`,
    );
  }
}
