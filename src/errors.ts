/**
 * The exceptional, as few classes, each with a stable `code` and the exit code it leads to. Damage to
 * bytes is never one of these: damage is data.
 */
export abstract class MalachiError extends Error {
  /** Stable identifier: an errno name, or one of the toolkit's own codes. */
  readonly code: string;
  /** The process exit code that this error asks for. */
  abstract readonly exitCode: 2 | 3 | 4;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.name = new.target.name;
  }
}

/** The command line or an input file is wrong: says the thing, what was expected and what was found. */
export class InvalidInputError extends MalachiError {
  readonly exitCode = 2;

  constructor(message: string, code = 'EINVALID') {
    super(code, message);
  }
}

/** The system failed (`EIO`, `EACCES`, `ENOSPC`…), or a file changed under a read (`ECHANGED`). */
export class StorageError extends MalachiError {
  readonly exitCode = 3;
  /** The path or description of what was worked on. */
  readonly path: string;

  constructor(code: string, path: string, message: string, options?: ErrorOptions) {
    super(code, message, options);
    this.path = path;
  }
}

/** Refused for safety; nothing was written. */
export class RefusedError extends MalachiError {
  readonly exitCode = 4;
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

/** Tells the failures of the system that have one of these codes. */
export function hasCode(...codes: string[]): (error: unknown) => boolean {
  return (error) => isStorageError(error) && codes.includes(error.code);
}

/** What `look` gives; `null` after an error of the kind that `isNoAnswer` tells. */
export function orNull<T>(look: () => T, isNoAnswer: (error: unknown) => boolean): T | null {
  try {
    return look();
  } catch (error) {
    if (isNoAnswer(error)) return null;
    throw error;
  }
}

/** Whether an error says that the name is not there. */
export const isMissing = hasCode('ENOENT', 'ENOTDIR');

/** What `look` gives; `null` if what it looks at is not there. */
export function unlessMissing<T>(look: () => T): T | null {
  return orNull(look, isMissing);
}

/** 0 nothing needs attention, 1 findings, 2 invalid input, 3 the system failed, 4 refused for safety. */
export type ExitCode = 0 | 1 | 2 | 3 | 4;

const MEDIA_ERROR_CODES = new Set(['EIO', 'EBADMSG', 'EUCLEAN', 'EREMOTEIO', 'ENODATA']);

/** Whether an errno name indicates a failing device, as opposed to a permission or resource problem. */
export function isMediaErrorCode(code: string): boolean {
  return MEDIA_ERROR_CODES.has(code);
}

export function isMediaError(error: unknown): error is StorageError {
  return error instanceof StorageError && isMediaErrorCode(error.code);
}
