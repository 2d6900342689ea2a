import { randomBytes } from 'node:crypto';
import { basename, dirname, join, resolve } from 'node:path';
import { FOR_ALL, type Disk } from '../../disk/disk.js';
import { isThere, makeDirectoryForOwner, realDirectory } from '../../disk/durable.js';
import { removeTree } from '../../disk/tree.js';
import { InvalidInputError, RefusedError, unlessMissing } from '../../errors.js';
import { logRootAround } from '../copies/log-root.js';
import { orDiscard, type OnInterrupt } from '../runtime/interrupt.js';

/**
 * Makes a directory with all that `build` puts into it: under another name first, so that it is there as a
 * whole or not at all.
 *
 * @param path a name that is not taken, or an empty directory's.
 * @param standsFor a directory whose owner and permissions it gets; default: this user's, less the process's mask.
 * @throws RefusedError `EEXIST` if something is there, `EINSIDE` if it would lie in a log root.
 * @throws InvalidInputError if there is no directory to put it in; whatever `build` throws.
 */
export async function makeNewDirectory<T>(
  disk: Disk,
  path: string,
  onInterrupt: OnInterrupt,
  build: (directory: string) => Promise<T>,
  standsFor?: string,
): Promise<T> {
  const target = placeFor(disk, path);
  const temporary = join(dirname(target), `.${basename(target)}.${randomBytes(4).toString('hex')}`);
  if (standsFor === undefined) disk.makeDirectory(temporary, FOR_ALL);
  else makeDirectoryForOwner(disk, temporary, standsFor);
  const remove = (): void => void unlessMissing(() => removeTree(disk, temporary));
  return orDiscard(onInterrupt, remove, async () => {
    const answer = await build(temporary);
    disk.rename(temporary, target);
    disk.syncDirectory(dirname(target));
    return answer;
  });
}

function placeFor(disk: Disk, path: string): string {
  const absolute = resolve(path);
  const parent = realDirectory(disk, dirname(absolute));
  if (parent === null)
    throw new InvalidInputError(
      `${path}: expected a directory ${dirname(absolute)} to put it in`,
      'ENOENT',
    );
  const root = logRootAround(disk, parent, []);
  if (root !== null) {
    throw new RefusedError(
      'EINSIDE',
      `${path}: refused, it lies inside the log root ${root}, where a node deletes what it does not know: ` +
        'give a path outside of it',
    );
  }
  const target = join(parent, basename(absolute));
  if (isThere(disk, target) && !isEmptyDirectory(disk, target)) {
    throw new RefusedError(
      'EEXIST',
      `${path}: refused, it is there and not empty: give a new name`,
    );
  }
  return target;
}

function isEmptyDirectory(disk: Disk, path: string): boolean {
  return disk.lstat(path).kind === 'directory' && disk.readDirectory(path).length === 0;
}
