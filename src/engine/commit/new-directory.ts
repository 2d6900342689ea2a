import { randomBytes } from 'node:crypto';
import { basename, dirname, join, resolve } from 'node:path';
import { DEFAULT_DIRECTORY_MODE, type Disk } from '../../disk/disk.js';
import { pathExists, makeDirectoryForOwner, realDirectory } from '../../disk/durable.js';
import { removeTree } from '../../disk/tree.js';
import { InvalidInputError, RefusedError, unlessMissing } from '../../errors.js';
import { enclosingLogRoot } from '../copies/log-root.js';
import { orDiscard, type OnInterrupt } from '../runtime/interrupt.js';

/**
 * Creates a directory atomically: `build` fills a temporary directory, which is then renamed.
 *
 * @param path must not exist, or must be an empty directory.
 * @param permissionsFrom the directory to copy owner and permissions from (default: current user and
 *   umask).
 * @throws RefusedError `EEXIST` if the path is taken, `EINSIDE` if it is in a log directory.
 * @throws InvalidInputError if the parent directory is missing. Errors from `build` propagate.
 */
export async function makeNewDirectory<T>(
  disk: Disk,
  path: string,
  onInterrupt: OnInterrupt,
  build: (directory: string) => Promise<T>,
  permissionsFrom?: string,
): Promise<T> {
  const target = resolveTarget(disk, path);
  const temporary = join(dirname(target), `.${basename(target)}.${randomBytes(4).toString('hex')}`);
  if (permissionsFrom === undefined) disk.makeDirectory(temporary, DEFAULT_DIRECTORY_MODE);
  else makeDirectoryForOwner(disk, temporary, permissionsFrom);
  const remove = (): void => void unlessMissing(() => removeTree(disk, temporary));
  return orDiscard(onInterrupt, remove, async () => {
    const result = await build(temporary);
    disk.rename(temporary, target);
    disk.syncDirectory(dirname(target));
    return result;
  });
}

function resolveTarget(disk: Disk, path: string): string {
  const absolute = resolve(path);
  const parent = realDirectory(disk, dirname(absolute));
  if (parent === null)
    throw new InvalidInputError(
      `${path}: expected the parent directory ${dirname(absolute)} to exist`,
      'ENOENT',
    );
  const root = enclosingLogRoot(disk, parent, []);
  if (root !== null) {
    throw new RefusedError(
      'EINSIDE',
      `${path}: refused, it is inside the log directory ${root}, which is reserved for the node's files: ` +
        'choose a path outside it',
    );
  }
  const target = join(parent, basename(absolute));
  if (pathExists(disk, target) && !isEmptyDirectory(disk, target)) {
    throw new RefusedError(
      'EEXIST',
      `${path}: refused, it already exists and is not empty: choose another name`,
    );
  }
  return target;
}

function isEmptyDirectory(disk: Disk, path: string): boolean {
  return disk.lstat(path).kind === 'directory' && disk.readDirectory(path).length === 0;
}
