import { isError } from '../basics/realms.js';
import { StorageError } from '../errors.js';

/**
 * Disables a handle after its first failure, because its in-memory state may no longer match the
 * file. The first error keeps its own code. Later calls throw `EHANDLE`.
 */
export class FailureLatch {
  readonly #path: string;
  #failure: unknown = null;
  #closed = false;

  /** @param path the handle's file or directory, for error messages. */
  constructor(path: string) {
    this.#path = path;
  }

  get failed(): boolean {
    return this.#failure !== null;
  }

  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
  }

  /**
   * Runs `work`. Any error disables the handle, except a `RangeError` (an invalid argument).
   *
   * @throws StorageError `EHANDLE` after a failure or after `close`, else whatever `work` throws.
   */
  run<T>(work: () => T): T {
    if (this.failed) {
      const message = `the handle on ${this.#path} failed and must be reopened`;
      throw new StorageError('EHANDLE', this.#path, message, { cause: this.#failure });
    }
    if (this.#closed) {
      throw new StorageError('EHANDLE', this.#path, `the handle on ${this.#path} is closed`);
    }
    try {
      return work();
    } catch (error) {
      if (!isError(error, 'RangeError')) this.#failure = error;
      throw error;
    }
  }
}
