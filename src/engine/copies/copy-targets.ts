import { basename, dirname, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { REPAIRING_MARKER, RESTORING_MARKER, SETTLING_MARKER } from '../../format/layout/names.js';
import { listWithNotes, type CopyListing } from './copy-directory.js';
import type { FileTarget } from './file-targets.js';
import { logRootOfCopy } from './log-root.js';

/** Where a copy lies that is to be changed; links resolved, except that of the copy itself. */
export interface CopyPlace {
  readonly directory: string;
  readonly logRoot: string;
  readonly segment: string;
}

/** The place of a file's copy. @throws StorageError */
export function placeOf(disk: Disk, target: FileTarget): CopyPlace {
  const parent = dirname(resolve(target.path));
  const directory = join(disk.realPath(dirname(parent)), basename(parent));
  return { directory, logRoot: logRootOfCopy(directory), segment: target.segment };
}

/** Notes of work that was cut short, and what finishes or undoes it. */
const UNFINISHED: Readonly<Record<string, string>> = {
  [SETTLING_MARKER]: 'a settle of it was cut short: run malachi settle again, or restore its entry',
  [RESTORING_MARKER]: `a restore of it was cut short: run malachi restore again on the entry that ${RESTORING_MARKER} names, or remove that note if the entry is gone`,
  [REPAIRING_MARKER]:
    'a repair of it was cut short: run malachi repair again, or restore its entry',
};

/**
 * What is in a copy that is to be changed.
 *
 * @throws RefusedError `ELINK`, `EBADNAME`, or `EUNFINISHED` where other work was cut short. @throws StorageError
 */
export function listPlace(disk: Disk, { logRoot, directory }: CopyPlace): CopyListing {
  const listing = listWithNotes(disk, logRoot, directory);
  requireEnded(directory, listing.notes);
  return listing;
}

/** @throws RefusedError `EUNFINISHED` if one of these notes is of other work than a recovery. */
export function requireEnded(directory: string, notes: readonly string[]): void {
  const [reason] = notes.flatMap((name) => UNFINISHED[name] ?? []);
  if (reason === undefined) return;
  throw new RefusedError('EUNFINISHED', `${directory}: refused, ${reason}`);
}
