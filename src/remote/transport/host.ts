import type { Disk } from '../../disk/disk.js';
import type { Progress } from '../../engine/runtime/progress.js';
import type { Procedure } from '../agent/agent.js';
import type { Target } from '../messages.js';
import type { AgentPool } from './agent-pool.js';
import type { RemoteDefaults } from './host-command.js';
import type { LinkServices, Transfer } from './link-services.js';

export type { Transfer };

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
  /** The same for any other program. */
  programLine(command: readonly string[]): string[];
}

/** The services and limits of the machine on which the operator works. */
export interface Controller extends RemoteDefaults, LinkServices {
  readonly disk: Disk;
  /** Whoever creates the pool closes it when the command ends. */
  readonly agents: AgentPool;
  /** Reader threads for local files. */
  readonly jobs: number;
  /** The number of hosts to work on at once. */
  readonly parallel: number;
}

/** Progress for work that runs beside other work, and therefore cannot own the phases. Counts only bytes. */
export function sharedProgress(
  advance: (amount: number) => void,
  know: (total: number) => void,
): Progress {
  return { begin: () => undefined, know, end: () => undefined, advance };
}
