import { basename, dirname, join, relative, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { isThere, realDirectory } from '../../disk/durable.js';
import { InvalidInputError, RefusedError, StorageError } from '../../errors.js';
import {
  FENCE_MARKER,
  isCopyName,
  mayHoldCopies,
  parseLogName,
  parseSegmentName,
} from '../../format/layout/names.js';
import { logRootAround, logRootOfCopy, outsideLogRoots } from '../copies/log-root.js';

/** Where a new file goes, with every link of its parents resolved. */
export interface OutputPlace {
  readonly path: string;
  /** The parent is not there yet, and is made for it. */
  readonly makesDirectory: boolean;
  /** A file is there, and is to be replaced. */
  readonly replaces: boolean;
}

export interface OutputRules {
  /** Log roots that are known to be such, with their links resolved; others are told by their marker. */
  readonly logRoots: readonly string[];
  /** A file that is there may be replaced. */
  readonly replace?: boolean;
}

/**
 * Checks where a new file is to go. A log root is the node's: a file there is its data, and a directory that it does
 * not know is deleted.
 *
 * @throws RefusedError `EINSIDE` for a place in a log root, `EEXIST` if the name is taken.
 * @throws InvalidInputError if the parent's parent is not there.
 */
export function checkOutputPlace(
  disk: Disk,
  output: string,
  { logRoots, replace = false }: OutputRules,
): OutputPlace {
  const parent = dirname(resolve(output));
  const makesDirectory = !isThere(disk, parent);
  const nearest = makesDirectory ? dirname(parent) : parent;
  const existing = realDirectory(disk, nearest);
  if (existing === null)
    throw new InvalidInputError(
      `${output}: expected a place in a directory, found no directory ${nearest}`,
    );
  const newName = makesDirectory ? basename(parent) : null;
  const directory = newName === null ? existing : join(existing, newName);
  const path = join(directory, basename(resolve(output)));

  const parents = ancestors(existing);
  const copy = parents.find((at) => isCopy(disk, at));
  if (copy !== undefined) throw inside(output, `the segment directory ${copy}`);
  const root = logRootAround(disk, existing, logRoots);
  if (root !== null) throw inside(output, `the log root ${root}`);
  const replaces = isThere(disk, path);
  if (replaces && !(replace && disk.lstat(path).kind === 'file')) {
    throw new RefusedError(
      'EEXIST',
      `${output}: expected a new file, found one: nothing is overwritten`,
    );
  }
  return { path, makesDirectory, replaces };
}

/** A directory and those it lies in, the nearest first. */
function ancestors(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [path] : [path, ...ancestors(parent)];
}

/** Whether a directory holds a copy, marked as one by its name or its fence. */
function isCopy(disk: Disk, path: string): boolean {
  if (isThere(disk, join(path, FENCE_MARKER))) return true;
  return (
    isCopyName(basename(path)) &&
    disk.readDirectory(path).some(({ name }) => parseLogName(name) !== null)
  );
}

/**
 * A directory for rescued files that is in no log root: below this one, or beside the log root that this one is in.
 *
 * @param from an absolute path. @returns relative to it.
 */
export function rescueDirectory(disk: Disk, from: string): string {
  const name = 'rescued';
  try {
    const start = disk.realPath(from);
    const parents = ancestors(start);
    const holdsCopies = disk
      .readDirectory(start)
      .some((entry) => parseSegmentName(entry.name) !== null);
    const roots = parents.filter((_, n) =>
      n === 0 ? holdsCopies : mayHoldCopies(basename(itemAt(parents, n - 1))),
    );
    return join(relative(start, outsideLogRoots(disk, start, roots)), name);
  } catch (error) {
    // It is proposed, not used: whoever writes there looks again.
    if (error instanceof StorageError) return name;
    throw error;
  }
}

/** The log root that a file is in, by the name of its directory alone. */
export function logRootsAbove(disk: Disk, file: string): string[] {
  const copy = dirname(disk.realPath(file));
  return isCopyName(basename(copy)) ? [logRootOfCopy(copy)] : [];
}

function inside(output: string, place: string): RefusedError {
  return new RefusedError(
    'EINSIDE',
    `${output}: refused, it lies inside ${place}: where a node deletes what it does not know: give a place outside`,
  );
}
