import type { NextCommand } from './basics/next-command.js';

/**
 * Base class of expected errors, each with a stable `code` and an exit code. Corruption is never
 * thrown: it is reported as part of a result.
 */
export abstract class MalachiError extends Error {
  /** Stable identifier: an errno name or a code specific to `malachi`. */
  readonly code: string;
  abstract readonly exitCode: 2 | 3 | 4;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.name = new.target.name;
  }
}

/** Invalid command line or input file. Messages read "PATH: expected X, found Y". */
export class InvalidInputError extends MalachiError {
  readonly exitCode = 2;

  constructor(message: string, code = 'EINVALID') {
    super(code, message);
  }
}

/** A system call failed (`EIO`, `ENOSPC`…), or a file changed while being read (`ECHANGED`). */
export class StorageError extends MalachiError {
  readonly exitCode = 3;
  /** The path or description of the affected resource. */
  readonly path: string;

  constructor(code: string, path: string, message: string, options?: ErrorOptions) {
    super(code, message, options);
    this.path = path;
  }
}

/** A lock could not be written, so nothing in its directory was changed. The code is the errno name. */
export class LockWriteError extends StorageError {
  // An error has the name of the class that the library exports.
  override readonly name = 'StorageError';
}

/** Refused for safety; nothing was written. */
export class RefusedError extends MalachiError {
  readonly exitCode = 4;
  /** The commands that get past the refusal of a plan, best first. */
  next?: readonly NextCommand[];
}

/** Independent failures, such as those of several hosts. Has the code of the most severe one. */
export class MultipleErrors extends MalachiError {
  readonly exitCode: 2 | 3 | 4;
  readonly messages: readonly string[];
  readonly #path: string;

  /** @param errors must not be empty. */
  constructor(
    errors: readonly (Pick<StorageError, 'code' | 'message' | 'path'> &
      Pick<MalachiError, 'exitCode'>)[],
  ) {
    const worst = errors.reduce((a, b) => (b.exitCode > a.exitCode ? b : a));
    const messages = errors.map(({ message }) => message);
    super(worst.code, messages.join('; '));
    this.exitCode = worst.exitCode;
    this.messages = messages;
    this.#path = worst.path;
  }

  /** Converts to the exported class that has the same exit code. */
  toExported(): InvalidInputError | StorageError | RefusedError {
    const { code, message } = this;
    if (this.exitCode === 2) return new InvalidInputError(message, code);
    if (this.exitCode === 4) return new RefusedError(code, message);
    return new StorageError(code, this.#path, message);
  }
}

/*
 * In a CommonJS project, tsx evaluates this module twice: for static imports, and again for `import()`.
 * An error from one instance must match the class of the other, so `instanceof` looks for a global symbol.
 */
for (const [name, kind] of Object.entries({
  MalachiError,
  InvalidInputError,
  StorageError,
  RefusedError,
})) {
  const brand = Symbol.for(`malachi-kit.${name}`);
  Object.defineProperty(kind.prototype, brand, { value: true });
  Object.defineProperty(kind, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A subclass inherits this method, and keeps the usual check.
      if (this !== kind) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === 'object' && value !== null && brand in value;
    },
  });
}

export function isExpected(error: unknown): error is MalachiError {
  return error instanceof MalachiError;
}

export function isInvalidInput(error: unknown): error is InvalidInputError {
  return error instanceof InvalidInputError;
}

export function isStorageError(error: unknown): error is StorageError {
  return error instanceof StorageError;
}

/** Returns a predicate that matches storage errors with any of these codes. */
export function hasCode(...codes: string[]): (error: unknown) => boolean {
  return (error) => isStorageError(error) && codes.includes(error.code);
}

/** Returns the result of `action`, or `null` if it throws an error that matches `isIgnored`. */
export function orNull<T>(action: () => T, isIgnored: (error: unknown) => boolean): T | null {
  try {
    return action();
  } catch (error) {
    if (isIgnored(error)) return null;
    throw error;
  }
}

/** Whether an error means that the path does not exist. */
export const isMissing = hasCode('ENOENT', 'ENOTDIR');

/** Returns the result of `action`, or `null` if it fails because a path does not exist. */
export function unlessMissing<T>(action: () => T): T | null {
  return orNull(action, isMissing);
}

/** By errno name, what to do if a file system accepts no more data. */
export const SPACE_ADVICE: Readonly<Record<string, string>> = {
  ENOSPC: 'free space or inodes on this file system (see df -h and df -i)',
  EDQUOT: 'raise the disk quota, or delete files that count toward it (see quota -s)',
};

/** Whether an error means that the blocks, the inodes or the quota are used up. */
export const isFull = hasCode(...Object.keys(SPACE_ADVICE));

const MEDIA_ERROR_CODES = new Set(['EIO', 'EBADMSG', 'EUCLEAN', 'EREMOTEIO', 'ENODATA']);

/** Whether an errno name indicates a failing device, not a permission or resource problem. */
export function isMediaErrorCode(code: string): boolean {
  return MEDIA_ERROR_CODES.has(code);
}

export function isMediaError(error: unknown): error is StorageError {
  return error instanceof StorageError && isMediaErrorCode(error.code);
}
