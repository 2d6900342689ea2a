/* Detects another command that is changing a volume. Its unfinished work must not be taken for damage. */
import type { Disk } from '../../disk/disk.js';
import { LOCKED, heldLock } from '../../disk/lock.js';
import { isStorageError, orNull } from '../../errors.js';
import type { Problem } from '../runtime/problem.js';

/** Returns a finding for each log directory whose lock would refuse a writing command. */
export function heldLocks(disk: Disk, roots: Iterable<string>): Problem[] {
  return [...new Set(roots)].flatMap((root) => {
    const reason = orNull(() => heldLock(disk, root), isStorageError);
    if (reason === null) return [];
    return { path: root, code: LOCKED, message: `${root}: ${reason}`, exitCode: 1 };
  });
}

export function isHeldLock({ code }: Pick<Problem, 'code'>): boolean {
  return code === LOCKED;
}
