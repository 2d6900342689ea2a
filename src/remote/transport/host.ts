import type { Disk } from '../../disk/disk.js';
import type { OnInterrupt } from '../../engine/runtime/interrupt.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { Procedure } from '../agent/agent.js';
import type { Target } from '../messages.js';
import type { AgentPool } from './agent-pool.js';
import type { RemoteDefaults } from './host-command.js';

/** The binary data that accompanies a request. */
export interface Transfer {
  /** Blocks to send to the host. The iterator advances only as the host accepts them. */
  readonly send?: AsyncIterable<Uint8Array>;
  /** Called with each block from the host. The buffer is valid only during the call. */
  readonly receive?: (bytes: Uint8Array) => void | Promise<void>;
  /** Discards the received blocks before a retry. Without it, only a request that received none is retried. */
  readonly restart?: () => void;
}

/** One node's log directory, on this machine or on another. */
export interface Host {
  readonly target: Target;
  readonly isRemote: boolean;
  /** The SSH destination or, without one, the node. */
  readonly name: string;
  /** Receives the total work of the current request, once the host knows it. */
  onTotal?: ((amount: number) => void) | undefined;
  /** @throws MalachiError with the host's own error, or `EHOST` if the connection failed. */
  call<Input, Output>(
    procedure: Procedure<Input, Output>,
    input: Input,
    transfer?: Transfer,
  ): Promise<Output>;
  /** Whether a call has left the log directory locked. A lock is lost with its connection. */
  lockState(): 'none' | 'held' | 'lost';
  /** Converts a `malachi` command into one that runs on this host when typed on the controller. */
  commandLine(command: readonly string[]): string[];
}

/** The services and limits of the machine on which the operator works. */
export interface Controller extends RemoteDefaults {
  readonly disk: Disk;
  /** Whoever creates the pool closes it when the command ends. */
  readonly agents: AgentPool;
  /** Includes the commit, if it is known. */
  readonly version: string;
  /** Reader threads for local files. */
  readonly jobs: number;
  /** The number of hosts to work on at once. */
  readonly parallel: number;
  /** A host that is silent for this long has failed. */
  readonly timeoutSeconds: number;
  readonly onInterrupt: OnInterrupt;
  readonly progress: Progress | undefined;
  /** Receives one-line remarks for the operator. */
  readonly note: (text: string) => void;
}

/** Progress for work that runs beside other work, and therefore cannot own the phases. Counts only bytes. */
export function sharedProgress(
  advance: (amount: number) => void,
  know: (total: number) => void,
): Progress {
  return { begin: () => undefined, know, end: () => undefined, advance };
}
