import { homedir } from 'node:os';
import type { GenericSchema } from 'valibot';
import type { WriteSession } from '../../engine/commit/write-session.js';
import type { Disk } from '../../disk/disk.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Target } from '../messages.js';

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
  /** Reports work that the runner does not count. */
  advance(amount: number): void;
  /** Sends a block to the controller. The caller may reuse the buffer afterwards. */
  send(bytes: Uint8Array): Promise<void>;
  /** @throws StorageError if the controller has no more blocks. */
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

/** The target's path. No shell has expanded a leading tilde. */
export function ownPath({ target }: Agent): string {
  return target.root.replace(/^~(?=\/|$)/, homedir());
}
