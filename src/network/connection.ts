import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { itemAt } from '../basics/lists.js';

/** How a connection's process ended. */
export interface ConnectionEnd {
  readonly status: number | null;
  readonly signal: string | null;
  /** The last lines of the process's stderr, joined into one line. */
  readonly stderr: string;
  readonly timedOut: boolean;
  /** The errno name if the program could not be started. */
  readonly startError: string | null;
}

/** A byte stream to a process on another host. Tests replace it to inject faults. */
export interface Connection {
  /** Writes the chunks in the background, with backpressure, and then closes the input. */
  send(chunks: AsyncIterable<Uint8Array>): void;
  /** Ends early, without an error, if the connection is lost. */
  output(): AsyncIterable<Buffer>;
  /** Output counts as activity from now on. Until then it may be a banner that never ends. */
  establish?(): void;
  kill(): void;
  /**
   * Waits for the process to end, and kills it if necessary. Idempotent.
   *
   * @throws the error of the outgoing data's source, which is the cause of any other failure.
   */
  close(): Promise<ConnectionEnd>;
}

/**
 * Starts a command such as `ssh`, without a shell.
 *
 * @param timeoutSeconds the process is killed if no data moves in either direction for this long.
 */
export function connect(argv: readonly string[], timeoutSeconds: number): Connection {
  return new ChildConnection(argv, timeoutSeconds);
}

const STDERR_CHARACTERS = 2000;
const STDERR_LINES = 3;
/** A longer timer would fire at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;
/** Time for the process to exit on its own, and again to react to SIGTERM. */
const GRACE_MS = 2000;

class ChildConnection implements Connection {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  readonly #idleTimer: NodeJS.Timeout;
  #isActive = false;
  #isEstablished = false;
  /** The host cannot send while the consumer, such as a pager, is busy. */
  #isConsuming = false;
  #stderr = '';
  #timedOut = false;
  #startError: string | null = null;
  /** An error thrown by the source of the outgoing data. */
  #sendError: Error | null = null;

  constructor(argv: readonly string[], timeoutSeconds: number) {
    const child = spawn(itemAt(argv, 0), argv.slice(1));
    this.#child = child;
    this.#ended = new Promise((resolve) => child.on('close', () => resolve()));
    child.on('error', ({ code = 'EIO' }: NodeJS.ErrnoException) => (this.#startError = code));
    // If the peer stops reading, its response or exit status says why.
    child.stdin.on('error', () => undefined);
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_CHARACTERS);
    });
    this.#idleTimer = setTimeout(
      () => {
        // Long synchronous work in this process delays I/O, so let pending data arrive first.
        this.#isActive = false;
        setTimeout(() => {
          if (this.#isActive || (this.#isConsuming && this.#isEstablished)) return;
          this.#timedOut = true;
          this.kill();
        }, 50).unref();
      },
      Math.min(timeoutSeconds * 1000, MAX_TIMER_MS),
    );
  }

  send(chunks: AsyncIterable<Uint8Array>): void {
    const { stdin } = this.#child;
    const writeAll = async (): Promise<void> => {
      for await (const chunk of chunks) {
        const failure = await new Promise((resolve) =>
          stdin.write(chunk, (error) => setImmediate(resolve, error)),
        );
        if (failure || stdin.destroyed) return;
        this.#touch();
      }
    };
    void writeAll()
      .catch((error: Error) => (this.#sendError = error))
      .finally(() => stdin.end());
  }

  async *output(): AsyncGenerator<Buffer> {
    try {
      for await (const chunk of this.#child.stdout) {
        this.#isConsuming = true;
        yield chunk as Buffer;
        this.#isConsuming = false;
        if (this.#isEstablished) this.#touch();
      }
    } catch (error) {
      if (!this.#child.stdout.destroyed) throw error;
    }
  }

  establish(): void {
    this.#isEstablished = true;
    this.#touch();
  }

  /** Also closes the pipes, which the process's own children may keep open. */
  kill(signal: NodeJS.Signals = 'SIGTERM'): void {
    const child = this.#child;
    child.kill(signal);
    for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
  }

  async close(): Promise<ConnectionEnd> {
    const child = this.#child;
    clearTimeout(this.#idleTimer);
    child.stdin.destroy();
    child.stdout.destroy();
    const timers = [
      setTimeout(() => this.kill(), GRACE_MS),
      setTimeout(() => this.kill('SIGKILL'), 2 * GRACE_MS),
    ];
    const giveUp = new Promise((resolve) => timers.push(setTimeout(resolve, 3 * GRACE_MS)));
    await Promise.race([this.#ended, giveUp]);
    timers.forEach(clearTimeout);
    child.unref();
    if (this.#sendError) throw this.#sendError;
    const lines = this.#stderr.split(/[\r\n]+/).filter((line) => line.trim() !== '');
    return {
      status: child.exitCode,
      signal: child.signalCode,
      stderr: lines.slice(-STDERR_LINES).join(' '),
      timedOut: this.#timedOut,
      startError: this.#startError,
    };
  }

  #touch(): void {
    this.#isActive = true;
    this.#idleTimer.refresh();
  }
}
