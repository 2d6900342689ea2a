/* What a dry run predicts about the real run, besides its changes. */
import type { Disk } from '../../disk/disk.js';
import { requireMountedHere } from '../../disk/mounts.js';
import { heldLocks } from '../copies/held-locks.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { forecastSpace, type SpaceNeed } from './space.js';
import { requireWritable } from './writable.js';

/**
 * Reports the log directories that cannot be locked, and the read-only or full volumes.
 *
 * @param roots the log directories that the real run locks.
 * @param needs those of the pending changes.
 */
export function forecastObstacles(
  disk: Disk,
  roots: Iterable<string>,
  needs: readonly SpaceNeed[],
): Problem[] {
  const changed = needs.flatMap(({ path, isBackup }) => (isBackup ? [] : logRootOfCopy(path)));
  const readOnly = forecastReadOnly(disk, changed);
  // A read-only file system can report no free space.
  const volumes = readOnly.length > 0 ? readOnly : forecastSpace(disk, needs);
  return [...forecastLocks(disk, roots), ...volumes];
}

export function forecastLocks(disk: Disk, roots: Iterable<string>): Problem[] {
  const distinct = new Set(roots);
  const problems: Problem[] = heldLocks(disk, distinct).map((lock) => ({ ...lock, exitCode: 4 }));
  for (const root of distinct) orProblem(root, problems, () => requireMountedHere(disk, root));
  return problems;
}

/** Ignores permissions, because another user may make the real run. */
export function forecastReadOnly(disk: Disk, directories: Iterable<string>): Problem[] {
  const problems: Problem[] = [];
  for (const path of new Set(directories))
    orProblem(path, problems, () => requireWritable(disk, path));
  return problems.filter(({ code }) => code === 'EROFS');
}
