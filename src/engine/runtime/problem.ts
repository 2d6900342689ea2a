import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { containsPath } from '../../basics/paths.js';
import { LockWriteError, MalachiError, StorageError } from '../../errors.js';
import type { RefusalAdvice } from '../../policy/metadata/remedies.js';

export interface Advised {
  /** The parts of the message of a refusal, from which the text output builds its commands. No public result has it. */
  readonly advice?: RefusalAdvice;
}

/** An error or finding that affects one item and does not stop the rest of the run. */
export interface Problem extends Advised {
  readonly path: string;
  /** An errno name or a `malachi` error code. */
  readonly code: string;
  readonly message: string;
  /** The resulting exit code. 1 means a finding, as opposed to a failure to do the work. */
  readonly exitCode: 1 | 2 | 3 | 4;
  /** The volume's lock could not be written, so the item was not changed. */
  readonly lockFailed?: true;
  /** The path is a folder with log files that were not read. The result of `inspect` also lists it in `unreadFolders`. */
  readonly unreadFolder?: true;
}

/** Converts an expected error to a problem. Rethrows any other error. */
export function toProblem(path: string, error: unknown): Problem {
  if (!(error instanceof MalachiError)) throw error;
  const { code, exitCode } = error;
  const message = isAboutOtherResource(error, path) ? `${path}: ${error.message}` : error.message;
  return {
    path,
    code,
    message,
    exitCode,
    ...(error instanceof LockWriteError && { lockFailed: true }),
  };
}

/**
 * An error of a file descriptor or of the quarantine does not say which item it has stopped. Any other names its own
 * subject. Example: a locked volume gives all of its copies the same message, which the text then prints once.
 */
function isAboutOtherResource(error: MalachiError, path: string): boolean {
  if (!(error instanceof StorageError)) return false;
  const [item, resource] = [resolve(path), resolve(error.path)];
  return !containsPath(item, resource) && !containsPath(resource, item);
}

/** Returns a result as JSON and the library give it. The message of each error has its advice in one line. */
export function withoutAdvice<Result extends object>(result: Result): Result {
  const { errors, results } = result as AdvisedResult;
  const publicCopy = (copy: { readonly error?: Advised | null }) =>
    copy.error?.advice ? { ...copy, error: publicError(copy.error) } : copy;
  return {
    ...result,
    ...(errors && { errors: errors.map(publicError) }),
    ...(results && { results: results.map(publicCopy) }),
  };
}

/** The places in which a result can have advice. */
interface AdvisedResult {
  readonly errors?: readonly Advised[];
  readonly results?: readonly { readonly error?: Advised | null }[];
}

function publicError(error: Advised): object {
  const { advice, ...rest } = error;
  return advice ? rest : error;
}

/** Runs `use`. On an expected error, appends it to `problems` and returns `null`. */
export function orProblem<T>(path: string, problems: Problem[], use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    problems.push(toProblem(path, error));
    return null;
  }
}

/** The error for a file or directory whose name the Malachi server would not have written. */
export function badName(path: string, pattern: string): StorageError {
  return new StorageError('EBADNAME', path, `${path}: expected a name like ${pattern}`);
}

/** The expected name of a `.log` file in a segment's directory, and what to do about any other name. */
export const LOG_NAME_ADVICE =
  '<20 digits>.log. If the file is unrelated, move it out of the log directory';

/** The problem code for temporary files left by an interrupted run. */
export const LEFT_OVER = 'ELEFTOVER';

/** Counts the problems that prevented work. Temporary files are only informational. */
export function countBlockingProblems(problems: readonly Problem[]): number {
  return problems.filter(({ code }) => code !== LEFT_OVER).length;
}

/**
 * Removes the problems that a second check of the same file has repeated. Example: one check finds the lock of `v/n1`,
 * and another that of `/mnt/v/n1`. One check can find several problems with the same code, and those stay.
 */
export function uniqueProblems(problems: readonly Problem[]): Problem[] {
  const byFile = Map.groupBy(problems, ({ code, path }) => `${code} ${resolve(path)}`);
  return [...byFile.values()].flatMap((group) =>
    group.filter((problem, at) => !group.slice(0, at).some((earlier) => repeats(problem, earlier))),
  );
}

function repeats(problem: Problem, earlier: Problem): boolean {
  return problem.path !== earlier.path || isDeepStrictEqual(problem, earlier);
}

/** Whether a host gave no usable response. It may have made any of the requested changes. */
export function isUnanswered({ code }: Pick<Problem, 'code'>): boolean {
  return code === 'EHOST' || code === 'EPROTO';
}
