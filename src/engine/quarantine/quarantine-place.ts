import { dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isThere, realDirectory } from '../../disk/durable.js';
import { InvalidInputError, RefusedError, StorageError, hasCode, orNull } from '../../errors.js';
import { logRootAround } from '../copies/log-root.js';

/** What to do about a quarantine that cannot be used. */
export const ANOTHER_PLACE = 'give another place with --quarantine DIR';

/**
 * Where the quarantine is, with every link resolved. Creates nothing.
 *
 * @param path as given; it need not be there, nor need its parents.
 * @param logRoots those that this run works on.
 * @throws RefusedError `EINSIDE` if it lies in a log root, these or another: a node deletes directories in
 *   its log root that it does not know.
 * @throws InvalidInputError if something that is no directory stands there.
 */
export function resolveQuarantine(disk: Disk, path: string, logRoots: readonly string[]): string {
  const missingPaths: string[] = [];
  let ancestor = resolve(path);
  while (!isThere(disk, ancestor)) {
    missingPaths.unshift(ancestor);
    ancestor = dirname(ancestor);
  }
  const [realPath, root] = whereItIs(disk, path, ancestor, logRoots);
  if (root !== null) {
    throw new RefusedError(
      'EINSIDE',
      `${path}: refused as a quarantine, it lies inside the log root ${root}, where a node deletes what it ` +
        `does not know: ${ANOTHER_PLACE}`,
    );
  }
  const names = missingPaths.map((parent) => parent.slice(dirname(parent).length));
  return join(realPath, ...names);
}

/** A directory with its links resolved, and the log root that it lies in, if any. */
function whereItIs(
  disk: Disk,
  path: string,
  ancestor: string,
  logRoots: readonly string[],
): [string, string | null] {
  try {
    const realPath = realDirectory(disk, ancestor);
    if (realPath !== null) return [realPath, logRootAround(disk, realPath, logRoots)];
    throw new InvalidInputError(`${ancestor}: expected a directory for the quarantine`, 'ENOTDIR');
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    const message = `${path}: cannot be used as the quarantine (${error.code}): ${ANOTHER_PLACE}`;
    throw new StorageError(error.code, path, message);
  }
}

/** Makes the quarantine's directory and its parents, for this user alone, all of them durable. */
export function makeQuarantine(disk: Disk, path: string): void {
  if (isThere(disk, path)) return;
  const parent = dirname(path);
  makeQuarantine(disk, parent);
  // Another run, on another log root, may have made it just now.
  orNull(() => disk.makeDirectory(path), hasCode('EEXIST'));
  disk.syncDirectory(parent);
}
