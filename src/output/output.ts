import { StorageError } from '../errors.js';
import { turn } from '../engine/runtime/breathe.js';
import { safeText } from './safe-text.js';

/** Where a command's words go: its result to stdout, everything else to stderr. */
export class Output {
  readonly #stdout: NodeJS.WriteStream;
  readonly #stderr: NodeJS.WriteStream;
  #quiet = false;
  readonly #notes = new Set<string>();
  #failure: StorageError | null = null;
  #readerGone = false;
  #isEmpty = true;

  constructor(stdout: NodeJS.WriteStream, stderr: NodeJS.WriteStream) {
    this.#stdout = stdout;
    this.#stderr = stderr;
    stdout.on('error', (error: NodeJS.ErrnoException) => {
      // A reader that has seen enough (`| head`) is no failure.
      if (error.code === 'EPIPE') this.#readerGone = true;
      else this.#failure ??= new StorageError(error.code ?? 'EIO', 'stdout', error.message);
    });
    stderr.on('error', () => undefined);
  }

  /** No notes from here on; errors are still told. */
  silence(): void {
    this.#quiet = true;
  }

  /** Whether nothing was written to stdout so far. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /** Whether nobody reads the result any more: long work may stop. */
  get readerGone(): boolean {
    return this.#readerGone || this.#failure !== null;
  }

  /** Writes a part of the result; waits for a slow reader. */
  async result(text: string | Uint8Array): Promise<void> {
    if (this.readerGone || text.length === 0) return;
    this.#isEmpty = false;
    if (!this.#stdout.write(text)) {
      await new Promise<void>((resolve) => {
        const onDone = (): void => {
          this.#stdout.off('drain', onDone).off('error', onDone).off('close', onDone);
          resolve();
        };
        this.#stdout.on('drain', onDone).on('error', onDone).on('close', onDone);
      });
    }
  }

  /** A note for a person, on one line of stderr, safe for a terminal and told once; left out under `--quiet`. */
  note(text: string): void {
    if (this.#quiet || this.#notes.has(text)) return;
    this.#notes.add(text);
    this.#stderr.write(`${safeText(text)}\n`);
  }

  /** An error, on one line of stderr, safe for a terminal. */
  error(text: string): void {
    this.#stderr.write(`malachi: ${safeText(text)}\n`);
  }

  /** Waits until the result is written. @throws StorageError if it could not be (`ENOSPC`…). */
  async finish(): Promise<void> {
    // What a file takes or refuses at once is known by then.
    await turn();
    // Even a write of no bytes fails where there is no room: where all is written, none is made.
    if (!this.readerGone && this.#stdout.writableLength > 0) {
      await new Promise<void>((resolve) => {
        this.#stdout.once('error', () => resolve());
        this.#stdout.write('', () => resolve());
      });
    }
    if (this.#failure) throw this.#failure;
  }
}
