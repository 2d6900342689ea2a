/* The check that precedes every change to a node's files, after any slow preparation. */
import type { Disk } from '../../disk/disk.js';
import { requireUnused } from '../../disk/in-use.js';
import type { WatchedFiles } from '../../disk/watched-files.js';
import { RefusedError } from '../../errors.js';
import { isSameListing, type ListedFile } from '../copies/copy-directory.js';
import { withSessionPaths } from './write-session.js';

export interface InUseOptions {
  /** Proceed even if the check for open files is unavailable. */
  readonly assumeUnused: boolean;
}

/** A directory that is about to be changed. */
export interface ListedDirectory {
  readonly path: string;
  /** What the directory is, for messages. */
  readonly noun: string;
  /** The files just before the directory was read. */
  readonly files: readonly ListedFile[];
  /** Lists the files again. */
  readonly list: () => readonly ListedFile[];
}

/**
 * Checks for open files first and compares the listing second, so the comparison also catches a
 * process that writes between the two checks.
 *
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`
 */
export function finalCheck(
  disk: Disk,
  watched: WatchedFiles,
  directory: ListedDirectory,
  { assumeUnused }: InUseOptions,
): void {
  requireUnused(disk, withSessionPaths(watched), assumeUnused);
  requireSameListing(directory);
}

/** @throws RefusedError `EOUTDATED` */
export function requireSameListing({ path, noun, files, list }: ListedDirectory): void {
  if (isSameListing(files, list())) return;
  const reason = `the ${noun} changed after it was read: stop the node and run the command again`;
  throw new RefusedError('EOUTDATED', `${path}: refused, ${reason}`);
}
