import { homedir } from 'node:os';
import type { Disk } from '../../disk/disk.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Target } from '../messages.js';

/** What a request handler needs, whether it runs in `malachi agent` or in the controller. */
export interface Agent {
  readonly disk: Disk;
  readonly target: Target;
  /** The log directory exists only in `disk`'s view. */
  readonly lacksRoot?: boolean;
  readonly version: string;
  readonly runner: JobRunner;
  readonly onInterrupt: OnInterrupt;
  /** Reports work that the runner does not count. */
  advance(amount: number): void;
  /** Sends a block to the controller. The caller may reuse the buffer afterwards. */
  send(bytes: Uint8Array): Promise<void>;
  /** @throws StorageError if the controller has no more blocks. */
  receive(): Promise<Uint8Array>;
}

/**
 * An operation that runs on a node's host. Its input and output must be JSON values or bigints.
 * They are not validated, because both sides are the same build, and no output names a file that the
 * controller writes.
 */
export interface Procedure<Input, Output> {
  /** The agent looks the procedure up by this name. */
  readonly name: string;
  /** A procedure that can write is not retried, because its first result would be lost. */
  readonly isReadOnly: boolean;
  run(agent: Agent, input: Input): Promise<Output>;
}

/** The target's path. No shell has expanded a leading tilde. */
export function ownPath({ target }: Agent): string {
  return target.root.replace(/^~(?=\/|$)/, homedir());
}
