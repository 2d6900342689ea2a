import { basename, dirname, join, relative, resolve } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import { ancestors } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists, realDirectory } from '../../disk/durable.js';
import { InvalidInputError, RefusedError, StorageError } from '../../errors.js';
import {
  FENCE_MARKER,
  isCopyName,
  mayHoldCopies,
  parseLogName,
  parseSegmentName,
} from '../../format/layout/names.js';
import { enclosingLogRoot, logRootOfCopy, outsideLogRoots } from '../copies/log-root.js';

/** A validated output path, with symlinks in its parents resolved. */
export interface OutputPlace {
  readonly path: string;
  /** The parent directory must be created. */
  readonly makesDirectory: boolean;
  /** An existing file will be replaced. */
  readonly replaces: boolean;
}

export interface OutputRules {
  /** Known log directories, with symlinks resolved. Others are detected by their format marker. */
  readonly logRoots: readonly string[];
  /** Allow replacing an existing file. */
  readonly replace?: boolean;
}

/**
 * Validates an output path. It must be outside all log directories, where a node would treat the
 * file as data or delete its unknown parent directory.
 *
 * @throws RefusedError `EINSIDE` for a path in a log directory, `EEXIST` if the path exists.
 * @throws InvalidInputError if the grandparent directory is missing.
 */
export function checkOutputPlace(
  disk: Disk,
  output: string,
  { logRoots, replace = false }: OutputRules,
): OutputPlace {
  const parent = dirname(resolve(output));
  const makesDirectory = !pathExists(disk, parent);
  const nearest = makesDirectory ? dirname(parent) : parent;
  const existing = realDirectory(disk, nearest);
  if (existing === null)
    throw new InvalidInputError(
      `${output}: expected a path in an existing directory, found no directory ${nearest}`,
    );
  const newName = makesDirectory ? basename(parent) : null;
  const directory = newName === null ? existing : join(existing, newName);
  const path = join(directory, basename(resolve(output)));

  const parents = ancestors(existing);
  const copy = parents.find((at) => isCopy(disk, at));
  if (copy !== undefined) throw inside(output, `the segment directory ${copy}`);
  const root = enclosingLogRoot(disk, existing, logRoots);
  if (root !== null) throw inside(output, `the log directory ${root}`);
  const replaces = pathExists(disk, path);
  if (replaces && !(replace && disk.lstat(path).kind === 'file')) {
    throw new RefusedError(
      'EEXIST',
      `${output}: already exists and was not overwritten: choose another name`,
    );
  }
  return { path, makesDirectory, replaces };
}

/** Whether a directory has a fence marker, or has a segment's name and a log file. */
function isCopy(disk: Disk, path: string): boolean {
  if (pathExists(disk, join(path, FENCE_MARKER))) return true;
  return (
    isCopyName(basename(path)) &&
    disk.readDirectory(path).some(({ name }) => parseLogName(name) !== null)
  );
}

/**
 * Suggests a directory for exported files: under `from`, or next to the enclosing log directory.
 *
 * @param from an absolute path.
 * @returns a path relative to `from`.
 */
export function suggestExportDirectory(disk: Disk, from: string): string {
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
    // This is only a suggestion. The command that writes there validates the path.
    if (error instanceof StorageError) return name;
    throw error;
  }
}

/** Infers a file's log directory from its path, if its parent is named like a segment. */
export function logRootsAbove(disk: Disk, file: string): string[] {
  const copy = dirname(disk.realPath(file));
  return isCopyName(basename(copy)) ? [logRootOfCopy(copy)] : [];
}

/** Returns `STEM.json`, or the first of `STEM-2.json`, `STEM-3.json`… that neither exists nor is among `taken`. */
export function freeJsonName(disk: Disk, stem: string, taken: readonly string[] = []): string {
  for (let number = 1; ; number++) {
    const name = `${stem}${number === 1 ? '' : `-${number}`}.json`;
    if (!taken.includes(name) && !pathExists(disk, name)) return name;
  }
}

function inside(output: string, place: string): RefusedError {
  return new RefusedError(
    'EINSIDE',
    `${output}: refused, it is inside ${place}, which is reserved for the node's files: choose a path outside it`,
  );
}
