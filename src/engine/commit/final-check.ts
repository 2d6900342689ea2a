/* The check that precedes every change to a node's files, after any slow preparation. */
import { RETRY_IF_CHANGED } from '../../basics/stop-advice.js';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { isSameListing, type ListedFile } from '../copies/copy-directory.js';
import type { LockedVolume } from './write-session.js';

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
 * @param copy the directory of the copy, if `listed` is one.
 * @throws RefusedError `EINUSE`, `EUNCHECKED`, `EOUTDATED`
 */
export function finalCheck(
  disk: Disk,
  volume: LockedVolume,
  listed: ListedDirectory,
  copy?: string,
): void {
  volume.requireUnused(disk, copy);
  requireSameListing(listed);
}

/** @throws RefusedError `EOUTDATED` */
export function requireSameListing({ path, noun, files, list }: ListedDirectory): void {
  if (isSameListing(files, list())) return;
  const reason = `the ${noun} changed after it was read: ${RETRY_IF_CHANGED}`;
  throw new RefusedError('EOUTDATED', `${path}: refused, ${reason}`);
}
