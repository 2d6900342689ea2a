/* The finding of a reading command for a copy with an intent marker. */
import type { Problem } from '../runtime/problem.js';

/**
 * The files of such a copy can be in any state between the old and the new one, so even a copy that looks intact
 * is no success.
 *
 * @param path the copy's directory, or `SEGMENT/NODE`.
 * @param command the command that wrote the marker.
 */
export function interruptedCopyProblem(path: string, command: string): Problem {
  const message = `${path}: a ${command} was interrupted. To finish it, follow malachi diagnose`;
  return { path, code: 'EUNFINISHED', message, exitCode: 1 };
}
