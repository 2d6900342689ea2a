import { dirname } from 'node:path';
import type { HeldAnswer, HeldBy } from './disk.js';
import { isLocalFileSystem } from './file-systems.js';
import { askInterpreter } from './interpreter.js';

/*
 * Whether anybody else has files open, in whatever container and as whatever user: the kernel grants a lease on a file
 * (fcntl F_SETLEASE) only while nobody has.
 *
 * A lease is given back at once. To hold it while a copy is changed would do harm: who opens the file then waits, and has
 * the replaced file afterwards.
 */

/** Asks about files, in their order. */
export function askWhoHolds(paths: readonly string[], by: HeldBy): HeldAnswer {
  if (process.platform !== 'linux') {
    return { kind: 'unknown', reason: 'the kernel cannot be asked on this system' };
  }
  const directories = new Set(paths.map((path) => dirname(path)));
  if (![...directories].every(isLocalFileSystem)) {
    return { kind: 'unknown', reason: 'the file system may be shared with other machines' };
  }
  const result = askInterpreter(by, paths);
  if (result.kind === 'unavailable') return checkFailed(result.reason);
  return parseAnswer(paths, result.line) ?? checkFailed('the helper sent an invalid response');
}

function checkFailed(cause: string): HeldAnswer {
  return { kind: 'unknown', reason: `the check for open files failed because ${cause}` };
}

function parseAnswer(paths: readonly string[], text: string): HeldAnswer | null {
  const [heldAt, unknownAt, errno] = text.split(' ').map(Number);
  if (heldAt === undefined || unknownAt === undefined || errno === undefined) return null;
  const path = paths[heldAt];
  if (path !== undefined) return { kind: 'held', path };
  const at = paths[unknownAt];
  if (at === undefined) return { kind: 'free' };
  return {
    kind: 'unknown',
    reason: `the kernel does not tell who has ${at} open (errno ${errno})`,
  };
}
