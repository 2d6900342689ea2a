/*
 * A checkout without Git LFS has a small text file, a pointer, in place of each tracked file. A pointer reads as a
 * corrupt log, so a case that expects corruption would pass without its fixture, and `--update` would adopt the result.
 */
import { dirname, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { InvalidInputError, isExpected, orNull } from '../../errors.js';
import { CASE_FILE } from './find-cases.js';

/** The format and the size limit of Git LFS. A checkout can convert the line endings. */
const POINTER =
  /^version https:\/\/(git-lfs|hawser)\.github\.com\/spec\/v1\r?\n(ext-.*\r?\n)*oid sha256:[\da-f]{64}\r?\nsize \d+\s*$/;
const MAX_POINTER_BYTES = 1024;

/**
 * Searches files and directory trees, and follows links. Ignores a path that is missing or unreadable, as it may be on
 * purpose.
 *
 * @throws InvalidInputError for the first pointer.
 */
export function rejectLfsPointers(disk: Disk, paths: readonly string[]): void {
  const visited = new Set<string>();
  const statOf = (path: string) => orNull(() => disk.stat(path), isExpected);
  const visit = (path: string): void => {
    const stat = statOf(path);
    if (stat?.kind === 'file' && stat.size <= MAX_POINTER_BYTES && isPointer(disk, path)) {
      throw new InvalidInputError(
        `${path}: found a Git LFS pointer instead of the file. Run "git lfs pull", or set "lfs: true" for actions/checkout`,
      );
    }
    if (stat?.kind !== 'directory' || visited.has(stat.identity)) return;

    visited.add(stat.identity);
    for (const { name } of orNull(() => disk.readDirectory(path), isExpected) ?? []) {
      // A nested case is checked by itself.
      if (statOf(join(path, name, CASE_FILE)) === null) visit(join(path, name));
    }
  };

  // An argument such as `--key /` must not start a search of the whole machine.
  for (const path of paths) if (dirname(path) !== path) visit(path);
}

function isPointer(disk: Disk, path: string): boolean {
  const bytes = orNull(() => readSmallFile(disk, path, MAX_POINTER_BYTES), isExpected);
  return bytes !== null && POINTER.test(bytes.toString('latin1'));
}
