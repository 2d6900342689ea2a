import { resolve } from 'node:path';
import { MalachiError, StorageError } from '../../errors.js';

/** One item that could not be answered, or that is not as it should be; the others are. */
export interface Problem {
  readonly path: string;
  /** An errno name, or one of the toolkit's own codes. */
  readonly code: string;
  readonly message: string;
  /** The exit code that it leads to: 1 where all was read that there is. */
  readonly exitCode: 1 | 2 | 3 | 4;
}

/** Makes a problem of an expected error about `path`; what is not expected is thrown on. */
export function toProblem(path: string, error: unknown): Problem {
  if (!(error instanceof MalachiError)) throw error;
  const { code, exitCode } = error;
  // What the system says of an open file does not name it.
  const message = error.message.includes(path) ? error.message : `${path}: ${error.message}`;
  return { path, code, message, exitCode };
}

/** Runs `use`, and files an expected error under `path`. @returns `null` then. */
export function orProblem<T>(path: string, problems: Problem[], use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    problems.push(toProblem(path, error));
    return null;
  }
}

/** A name in a log root or a copy that is not what the system writes, so that the file cannot be read as one. */
export function badName(path: string, pattern: string): StorageError {
  return new StorageError('EBADNAME', path, `${path}: expected a name like ${pattern}`);
}

/** Code of a problem that only tells what a killed run has left beside a copy's files. */
export const LEFT_OVER = 'ELEFTOVER';

/** How many problems kept something from being done. */
export function countUndone(problems: readonly Problem[]): number {
  return problems.filter(({ code }) => code !== LEFT_OVER).length;
}

/** Each once, also where its path was written in two ways. */
export function uniqueProblems(problems: readonly Problem[]): Problem[] {
  const keyOf = ({ message, path }: Problem): string => message.replace(path, resolve(path));
  return [...new Map(problems.map((problem) => [keyOf(problem), problem])).values()];
}
