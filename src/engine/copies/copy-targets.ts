import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { requireMountedHere } from '../../disk/mounts.js';
import { RefusedError } from '../../errors.js';
import { REPAIRING_MARKER, RESTORING_MARKER, SETTLING_MARKER } from '../../format/layout/names.js';
import { listWithIntentMarkers, type CopyListing } from './copy-directory.js';
import type { FileTarget } from './file-targets.js';
import { logRootOfCopy } from './log-root.js';
import { requireKnownManifests } from '../reading/newer-files.js';

/** The location of a copy to change. Symlinks are resolved in its parent directories only. */
export interface CopyPlace {
  readonly directory: string;
  readonly logRoot: string;
  readonly segment: string;
}

/** Locates the copy that contains a file. @throws StorageError; RefusedError `ELINK` */
export function placeOf(disk: Disk, target: FileTarget): CopyPlace {
  // If the working directory is in another container, the absolute path would lead to this one.
  if (!isAbsolute(target.path)) requireMountedHere(disk, dirname(target.path));
  const parent = dirname(resolve(target.path));
  const directory = join(disk.realPath(dirname(parent)), basename(parent));
  return { directory, logRoot: logRootOfCopy(directory), segment: target.segment };
}

/** The volume of a copy. Its alias is the log directory in the file's path, which may be a link. */
export function volumeOfTarget({ logRoot }: CopyPlace, { path }: FileTarget) {
  return { node: null, root: logRoot, aliases: [logRootOfCopy(dirname(resolve(path)))] };
}

/** How to finish or roll back the interrupted command, by intent marker. */
const UNFINISHED: Readonly<Record<string, string>> = {
  [SETTLING_MARKER]:
    'a settle was interrupted: run malachi settle again, or restore its quarantine entry',
  [RESTORING_MARKER]: `a restore was interrupted: run malachi restore again on the quarantine entry recorded in ${RESTORING_MARKER}, or remove that intent marker if the entry no longer exists`,
  [REPAIRING_MARKER]:
    'a repair was interrupted: run malachi repair again, or restore its quarantine entry',
};

/**
 * Lists a copy that is about to be changed.
 *
 * @throws RefusedError `ELINK`, `EBADNAME`, `ENEWER`, or `EUNFINISHED` if another command was interrupted.
 * @throws StorageError
 */
export function listPlace(disk: Disk, { logRoot, directory }: CopyPlace): CopyListing {
  const listing = listWithIntentMarkers(disk, logRoot, directory);
  requireKnownManifests(disk, directory, listing.presentFiles);
  requireNotInterrupted(directory, listing.intentMarkers);
  return listing;
}

/** @throws RefusedError `EUNFINISHED` for the intent marker of any command except `recover`. */
export function requireNotInterrupted(directory: string, intentMarkers: readonly string[]): void {
  const [reason] = intentMarkers.flatMap((name) => UNFINISHED[name] ?? []);
  if (reason === undefined) return;
  throw new RefusedError('EUNFINISHED', `${directory}: refused, ${reason}`);
}
