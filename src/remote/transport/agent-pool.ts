/*
 * The agents of one command: one for each distinct command line, started when it is first needed.
 *
 * Nodes on one host share an agent, which lives until the command or library call ends. `frames.ts` defines the
 * greetings and the wire format. Some command prefixes buffer stdin or stdout until the agent exits. The greeting
 * then times out, and the controller opens one connection per call to that host.
 *
 * Every call runs a `Procedure`. The agent validates the request, and the controller validates the response. Local
 * nodes run the same procedures in the controller's process. Calls run concurrently, so a host serves as a source
 * during its own install. A frame is limited to 256 MiB, a call's unconsumed blocks to 8 MiB plus one block
 * (`flow.ts`), and a response to the procedure's `maxBlockBytes`, such as 1 GiB for `inspect`.
 *
 * `remote-host.ts` repeats a reading call on a new connection. It never repeats a writing call, whose outcome is
 * unknown.
 *
 * A preview takes no lock, and the check is repeated after the prompt. A node without changes stays locked until all
 * writes end. A prefix that buffers cannot hold a lock between calls, so its write locks the log directory and
 * compares it with the plan again. An agent that hears no heartbeat from the controller releases its locks, and a
 * blocked connection never delays that (`remote/agent/serve.ts`).
 */
import pLimit from 'p-limit';
import type { Connection } from '../../network/connection.js';
import { AgentLink, hostError, type LinkFailure, type LinkOptions } from './agent-link.js';
import type { HostCommand } from './host-command.js';
import { mayRejectOverrides } from './host-failure.js';
import type { LinkServices } from './link-services.js';

export interface Connector {
  readonly connect: (argv: readonly string[]) => Connection;
  /** Whether a prefix can ask the operator a question, such as for a passphrase. */
  readonly hasTerminal: () => boolean;
}

type Opening = Promise<AgentLink | 'buffered' | LinkFailure>;

/** How long a prefix that cannot be asking a question may take to start the agent. */
const PATIENCE_SECONDS = 15;

export class AgentPool {
  readonly #connector: Connector;
  readonly #openings = new Map<string, Opening>();
  /** The commands whose `ssh` has rejected the overridden settings. */
  readonly #plainCommands = new Set<string>();
  readonly #links = new Set<AgentLink>();
  readonly #oneAtATime = pLimit(1);
  #isClosed = false;

  constructor(connector: Connector) {
    this.#connector = connector;
  }

  /**
   * Returns the host's connection, and opens one if it has none or has lost it. A prefix that buffers
   * gets a new connection each time, which must be used for exactly one call.
   */
  async link(controller: LinkServices, command: HostCommand): Promise<AgentLink | LinkFailure> {
    const key = keyOf(command);
    const earlierOpening = this.#openings.get(key);
    const opening = earlierOpening ?? this.#open(controller, command);
    this.#openings.set(key, opening);
    const forget = (): void => {
      if (this.#openings.get(key) === opening) this.#openings.delete(key);
    };
    const link = await opening.catch((error: unknown) => {
      forget();
      throw error;
    });
    if (link === 'buffered')
      return this.#start(controller, this.argvOf(command), {
        isSingleUse: true,
        patienceSeconds: Infinity,
      });
    if (link instanceof AgentLink && !link.isClosed) return link;
    forget();
    if (!(link instanceof AgentLink)) return link;
    return earlierOpening ? this.link(controller, command) : link.close();
  }

  /** The words that start the host's agent. */
  argvOf(command: HostCommand): readonly string[] {
    return (this.#plainCommands.has(keyOf(command)) && command.plainArgv) || command.argv;
  }

  /** Ends every agent, which releases its locks. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#links].map((link) => link.close()));
  }

  /**
   * Questions need the terminal to themselves. Without one, the hosts are contacted at once, so that
   * the timeouts of unreachable hosts do not add up.
   */
  async #open(controller: LinkServices, command: HostCommand): Opening {
    const hasTerminal = this.#connector.hasTerminal();
    const open = async (): Opening => {
      const argv = this.argvOf(command);
      const link = this.#start(controller, argv, {
        isSingleUse: false,
        patienceSeconds: patienceOf(argv, controller.timeoutSeconds, hasTerminal),
      });
      const outcome = await link.opened;
      if (typeof outcome === 'string') return outcome === 'ready' ? link : outcome;
      const hasOverrides = command.plainArgv !== null && argv !== command.plainArgv;
      if (!hasOverrides || !mayRejectOverrides({ ...outcome, argv })) return outcome;
      this.#plainCommands.add(keyOf(command));
      return open();
    };
    const resume = controller.progress?.pause?.();
    try {
      return await (hasTerminal ? this.#oneAtATime(open) : open());
    } finally {
      resume?.();
    }
  }

  #start(controller: LinkServices, argv: readonly string[], options: LinkOptions): AgentLink {
    if (this.#isClosed) throw hostError('the command has ended');
    const connection = this.#connector.connect(argv);
    const link = new AgentLink(connection, controller, options);
    this.#links.add(link);
    return link;
  }
}

function keyOf({ argv }: HostCommand): string {
  return JSON.stringify(argv);
}

/**
 * The agent itself detects a prefix that buffers only its output. A prefix that first reads all of its
 * input looks like a slow login, so the controller waits longer wherever a question is possible.
 */
function patienceOf(argv: readonly string[], timeout: number, hasTerminal: boolean): number {
  if (!hasTerminal) return Math.min(timeout / 2, PATIENCE_SECONDS);
  return argv.includes('ssh') ? Infinity : timeout / 2;
}
