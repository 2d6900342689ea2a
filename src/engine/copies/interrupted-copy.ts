/* The finding of a reading command for a copy with an intent marker. */
import { resolve } from 'node:path';
import type { Problem } from '../runtime/problem.js';

const UNFINISHED = 'EUNFINISHED';

/**
 * The files of such a copy can be in any state between the old and the new one, so even a copy that looks intact
 * is no success.
 *
 * @param path the copy's directory, or `SEGMENT/NODE`.
 * @param command the command that wrote the marker.
 */
export function interruptedCopyProblem(path: string, command: string): Problem {
  const message = `${path}: a ${command} was interrupted. To finish it, follow malachi diagnose`;
  return { path, code: UNFINISHED, message, exitCode: 1 };
}

export function isInterruption({ code }: Problem): boolean {
  return code === UNFINISHED;
}

/** @param copies the directories whose markers a writing command has itself resolved, or reported as a refusal. */
export function withoutInterruptionsOf(
  copies: ReadonlySet<string>,
  problems: readonly Problem[],
): Problem[] {
  const resolved = new Set(copies.values().map((path) => resolve(path)));
  return problems.filter(
    (problem) => !isInterruption(problem) || !resolved.has(resolve(problem.path)),
  );
}
