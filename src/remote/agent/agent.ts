import type { Disk } from '../../disk/disk.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { JobRunner } from '../../engine/runtime/jobs.js';
import type { Target } from '../messages.js';

/** What a request handler needs, whether it runs in `malachi agent` or in the controller. */
export interface Agent {
  readonly disk: Disk;
  readonly target: Target;
  readonly version: string;
  readonly runner: JobRunner;
  readonly onInterrupt: OnInterrupt;
  /** Sends a block to the controller. The caller may reuse the buffer afterwards. */
  send(bytes: Uint8Array): Promise<void>;
  /** @throws StorageError if the controller has no more blocks. */
  receive(): Promise<Uint8Array>;
}
