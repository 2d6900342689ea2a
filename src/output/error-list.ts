/* Chooses the errors that the text output of the core commands prints. */
import { itemAt } from '../basics/lists.js';
import { count } from '../basics/counting.js';
import type { Problem } from '../engine/runtime/problem.js';
import type { CopyResult } from '../operations/settle/copy-result.js';
import { shortened } from './long-lists.js';

type ListedError = Pick<Problem, 'code' | 'message' | 'advice'>;

/** Keeps every refusal of the write gate, because `renderRefusals` builds its commands from all of them. */
export function shortenedErrors(
  errors: readonly ListedError[],
): Pick<Problem, 'message' | 'advice'>[] {
  const refusals = errors.filter((error) => error.advice);
  const others = new Map(
    errors.filter((error) => !error.advice).map((error) => [error.message, error]),
  );
  const { shown, rest } = shortened([...others.values()], 'errors', ({ code }) => code);
  return [...shown, ...rest.map((message) => ({ message })), ...refusals];
}

/** Reports a cause once for each node. A running node or an unwritable quarantine stops every copy alike. */
export function errorsByCause(
  results: readonly Pick<CopyResult, 'replica' | 'segment' | 'error'>[],
): ListedError[] {
  const failures = results.flatMap(({ replica, segment, error }) =>
    error ? { replica, segment, error } : [],
  );
  // The cause follows the directory of the copy, if the message has one.
  const causes = Map.groupBy(
    failures,
    ({ replica, segment, error }) => `${replica} ${error.message.split(`/${segment}: `).at(-1)}`,
  );
  return [...causes.values()].map((group) => {
    const { error } = itemAt(group, 0);
    if (group.every((other) => other.error.message === error.message)) return error;
    const others = count(group.length - 1, 'other copy', 'other copies');
    return { ...error, message: `${error.message} (the same for ${others})` };
  });
}
