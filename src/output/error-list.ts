/* Chooses the errors that the text output of the core commands prints. */
import type { Problem } from '../engine/runtime/problem.js';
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
