import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { Progress } from '../../engine/runtime/progress.js';

/** The part of the controller that a connection needs. */
export interface LinkServices {
  /** Includes the commit, if it is known. */
  readonly version: string;
  /** A host that is silent for this long has failed. */
  readonly timeoutSeconds: number;
  readonly onInterrupt: OnInterrupt;
  readonly progress: Progress | undefined;
  /** Receives one-line remarks for the operator. */
  readonly note: (text: string) => void;
}

/** The binary data that accompanies a request. */
export interface Transfer {
  /** Blocks to send to the host. The iterator advances only as the host accepts them. */
  readonly send?: AsyncIterable<Uint8Array>;
  /** Called with each block from the host. The buffer is valid only during the call. */
  readonly receive?: (bytes: Uint8Array) => void | Promise<void>;
  /** Discards the received blocks before a retry. Without it, only a request that received none is retried. */
  readonly restart?: () => void;
}
