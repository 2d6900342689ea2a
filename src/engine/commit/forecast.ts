/* What a dry run predicts about the real run, besides its changes. */
import type { Disk } from '../../disk/disk.js';
import { namesakeRefusal, sharedVolumeRefusal } from '../../disk/in-use.js';
import { requireMountedHere } from '../../disk/mounts.js';
import { containsPath } from '../../basics/paths.js';
import { heldLocks } from '../copies/held-locks.js';
import { logRootOfCopy } from '../copies/log-root.js';
import { orProblem, type Problem } from '../runtime/problem.js';
import { forecastSpace, type SpaceNeed } from './space.js';
import { requireWritable } from './writable.js';
import type { WatchedFiles } from '../../disk/watched-files.js';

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
  const readOnly = forecastReadOnly(disk, changedDirectories(needs).map(logRootOfCopy));
  // A read-only file system can report no free space.
  const volumes = readOnly.length > 0 ? readOnly : forecastSpace(disk, needs);
  return [...forecastLocks(disk, roots), ...volumes];
}

/** A part of the result of every command that changes copies. */
export interface Prediction {
  /** For a dry run that needs `--assume-stopped`: the error with which the real run would be refused. */
  readonly predictedRefusal?: Pick<Problem, 'code' | 'message'>;
}

/**
 * Predicts that the real run needs `--assume-stopped`. Unlike an obstacle, this is no error of the dry run, which
 * operators make before they stop the node.
 *
 * @param copies the directories that would change. Checking their log directories is not enough, because a shard can
 *   be a separate mount.
 * @param nodes the owners of the copies, if the command knows their names.
 */
export function forecastRefusal(
  disk: Disk,
  copies: readonly string[],
  { apply, assumeStopped }: Readonly<Record<'apply' | 'assumeStopped', boolean>>,
  nodes: Iterable<WatchedFiles & { readonly realRoot: string }> = [],
): Prediction {
  if (apply || assumeStopped) return {};

  const changing = [...nodes].filter(({ realRoot }) =>
    copies.some((directory) => containsPath(realRoot, directory)),
  );
  const namesake = namesakeRefusal(disk, changing);
  if (namesake) return { predictedRefusal: { code: namesake.code, message: namesake.message } };

  for (const directory of new Set([...copies.map(logRootOfCopy), ...copies])) {
    const refusal = sharedVolumeRefusal(disk, directory);
    if (refusal) return { predictedRefusal: { code: refusal.code, message: refusal.message } };
  }
  return {};
}

/** Returns the directories of the copies that would change. Omits the quarantine. */
export function changedDirectories(needs: readonly SpaceNeed[]): string[] {
  return needs.flatMap(({ path, isBackup }) => (isBackup ? [] : path));
}

function forecastLocks(disk: Disk, roots: Iterable<string>): Problem[] {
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
