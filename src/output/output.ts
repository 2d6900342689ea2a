import { safeText } from '../basics/safe-text.js';
import { nextEventLoopTurn } from '../engine/runtime/event-loop.js';
import { StorageError } from '../errors.js';
import { proseColumns } from './style.js';
import { wrapMessage } from './words.js';

/** Writes a command's result to stdout, and its notes and errors to stderr. */
export class Output {
  readonly #stdout: NodeJS.WriteStream;
  readonly #stderr: NodeJS.WriteStream;
  #quiet = false;
  readonly #notes = new Set<string>();
  readonly #warnings = new Set<string>();
  #failure: StorageError | null = null;
  #readerGone = false;
  #isEmpty = true;
  /** Surrounds each message, so that a progress line can make way. */
  aroundMessage = (print: () => void): void => print();

  constructor(stdout: NodeJS.WriteStream, stderr: NodeJS.WriteStream) {
    this.#stdout = stdout;
    this.#stderr = stderr;
    stdout.on('error', (error: NodeJS.ErrnoException) => {
      // A closed pipe (`| head`) is not an error.
      if (error.code === 'EPIPE') this.#readerGone = true;
      else this.#failure ??= new StorageError(error.code ?? 'EIO', 'stdout', error.message);
    });
    stderr.on('error', () => undefined);
  }

  /** Suppresses further notes. Errors are still printed. */
  silence(): void {
    this.#quiet = true;
  }

  /** Whether nothing was written to stdout so far. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /** Whether stdout was closed or has failed, so long-running work can stop early. */
  get readerGone(): boolean {
    return this.#readerGone || this.#failure !== null;
  }

  /** Writes a chunk of the result. Resolves once the chunk has left this process, or the write has failed. */
  async result(text: string | Uint8Array): Promise<void> {
    if (this.readerGone || text.length === 0) return;
    this.#isEmpty = false;
    await new Promise((resolve) => this.#stdout.write(text, resolve));
  }

  /**
   * Prints an escaped note to stderr. Skips duplicates, and all notes under `--quiet`. A note is
   * wrapped on a terminal, and is otherwise one line. Indented text is never wrapped.
   *
   * @param command follows the text. On a terminal it gets its own line, so that it can be pasted.
   */
  note(text: string, command?: string): void {
    const commands = command === undefined ? [] : [safeText(command)];
    const line = [safeText(text), ...commands].join(' ');
    if (this.#quiet || this.#notes.has(line)) return;
    this.#notes.add(line);
    const lines =
      this.#stderr.isTTY && !text.startsWith(' ')
        ? [this.fitMessage(safeText(text)), ...commands.map((words) => `  ${words}`)]
        : [line];
    this.aroundMessage(() => this.#stderr.write(`${lines.join('\n')}\n`));
  }

  /** Prints an escaped error to stderr. It is wrapped on a terminal, and is otherwise one line. */
  error(text: string): void {
    const message = this.fitMessage(`malachi: ${safeText(text)}`);
    this.aroundMessage(() => this.#stderr.write(`${message}\n`));
  }

  /** Prints a warning once, even under `--quiet`. */
  readonly warn = (text: string): void => {
    if (!this.#warnings.has(text)) this.error(`warning: ${text}`);
    this.#warnings.add(text);
  };

  /** Wraps an escaped message if stderr is a terminal. */
  fitMessage(text: string): string {
    const { isTTY, columns } = this.#stderr;
    if (!isTTY) return text;
    return wrapMessage(text, proseColumns({ columns: columns || Infinity })).join('\n');
  }

  /** Prints rendered errors to stderr. The caller must have escaped them. */
  errorPage(text: string): void {
    this.aroundMessage(() => this.#stderr.write(text));
  }

  /** Flushes stdout. @throws StorageError if a write failed, for example with `ENOSPC`. */
  async finish(): Promise<void> {
    // Errors from synchronous file writes arrive within one turn of the event loop.
    await nextEventLoopTurn();
    // Even an empty write fails on a full device, so only flush if data is pending.
    if (!this.readerGone && this.#stdout.writableLength > 0) {
      await new Promise<void>((resolve) => {
        this.#stdout.once('error', () => resolve());
        this.#stdout.write('', () => resolve());
      });
    }
    if (this.#failure) throw this.#failure;
  }
}
