import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { itemAt } from '../basics/lists.js';

/** How a connection's process ended. */
export interface ConnectionEnd {
  readonly status: number | null;
  readonly signal: string | null;
  /** The last lines of the process's stderr, joined into one line. */
  readonly stderr: string;
  /** The errno name if the program could not be started. */
  readonly startError: string | null;
}

/** A byte stream to a process on another host. Tests replace it to inject faults. */
export interface Connection {
  /** Resolves when the process has accepted the bytes, or has stopped reading. The buffer may then be reused. */
  write(bytes: Uint8Array): Promise<void>;
  closeInput(): void;
  /** Ends early, without an error, if the connection is lost. */
  output(): AsyncIterable<Buffer>;
  kill(): void;
  /** Waits for the process to end, and kills it if necessary. */
  close(): Promise<ConnectionEnd>;
}

/** Starts a command such as `ssh`, without a shell. */
export function connect(argv: readonly string[]): Connection {
  return new ChildConnection(argv);
}

const STDERR_CHARACTERS = 2000;
const STDERR_LINES = 3;
/** Time for the process to exit on its own, and again to react to SIGTERM. */
const GRACE_MS = 2000;

class ChildConnection implements Connection {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<void>;
  #stderr = '';
  #startError: string | null = null;

  constructor(argv: readonly string[]) {
    const child = spawn(itemAt(argv, 0), argv.slice(1));
    this.#child = child;
    this.#ended = new Promise((resolve) => child.on('close', () => resolve()));
    child.on('error', ({ code = 'EIO' }: NodeJS.ErrnoException) => (this.#startError = code));
    // If the peer stops reading, its response or exit status says why.
    child.stdin.on('error', () => undefined);
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_CHARACTERS);
    });
  }

  write(bytes: Uint8Array): Promise<void> {
    const { stdin } = this.#child;
    if (!stdin.writable) return Promise.resolve();
    return new Promise((resolve) => stdin.write(bytes, () => setImmediate(resolve)));
  }

  closeInput(): void {
    this.#child.stdin.end();
  }

  async *output(): AsyncGenerator<Buffer> {
    try {
      yield* this.#child.stdout as AsyncIterable<Buffer>;
    } catch (error) {
      if (!this.#child.stdout.destroyed) throw error;
    }
  }

  /** Also closes the pipes, which the process's own children may keep open. */
  kill(signal: NodeJS.Signals = 'SIGTERM'): void {
    const child = this.#child;
    child.kill(signal);
    for (const stream of [child.stdin, child.stdout, child.stderr]) stream.destroy();
  }

  async close(): Promise<ConnectionEnd> {
    const child = this.#child;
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
    const lines = this.#stderr.split(/[\r\n]+/).filter((line) => line.trim() !== '');
    return {
      status: child.exitCode,
      signal: child.signalCode,
      stderr: lines.slice(-STDERR_LINES).join(' '),
      startError: this.#startError,
    };
  }
}
