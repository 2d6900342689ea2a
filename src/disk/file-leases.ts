import { dirname } from 'node:path';
import type { OpenFileCheck, HeldBy } from './disk.js';
import { isLocalFileSystem } from './file-systems.js';
import { askInterpreter } from './interpreter.js';

/*
 * Detects open files across containers and users. The kernel grants a lease (fcntl F_SETLEASE) only
 * if no other process has the file open in a conflicting mode.
 *
 * The lease is released immediately. If it were kept during a change, a process opening the file
 * would block and then receive the old, replaced inode.
 */

/** Checks the files in order and reports the first that is open. */
export function checkLeases(paths: readonly string[], by: HeldBy): OpenFileCheck {
  if (process.platform !== 'linux') {
    return { kind: 'unknown', reason: 'the check for open files requires Linux' };
  }
  const directories = new Set(paths.map((path) => dirname(path)));
  if (![...directories].every(isLocalFileSystem)) {
    return { kind: 'unknown', reason: 'the file system may be shared with other machines' };
  }
  const result = askInterpreter(by, paths);
  if (result.kind === 'unavailable') return checkFailed(result.reason);
  return parseResponse(paths, result.line) ?? checkFailed('the helper sent an invalid response');
}

function checkFailed(cause: string): OpenFileCheck {
  return { kind: 'unknown', reason: `the check for open files failed because ${cause}` };
}

function parseResponse(paths: readonly string[], text: string): OpenFileCheck | null {
  const [heldAt, unknownAt, errno] = text.split(' ').map(Number);
  if (heldAt === undefined || unknownAt === undefined || errno === undefined) return null;
  const path = paths[heldAt];
  if (path !== undefined) return { kind: 'held', path };
  const at = paths[unknownAt];
  if (at === undefined) return { kind: 'free' };
  return {
    kind: 'unknown',
    reason: `the kernel could not check whether ${at} is open (errno ${errno})`,
  };
}
