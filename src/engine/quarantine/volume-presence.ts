/* Tells a copy that an undo has deleted from one that is only missing because its volume is not mounted. */
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import { isOriginal } from '../../policy/undo/backup-owner.js';
import type { Manifest } from './quarantine-manifest.js';
import { placeOfUndo } from './undo-record.js';
import { logStampOf } from './volume-marks.js';

/** Whether this is the very log directory that the backup has changed, even if an undo has emptied it since. */
export function hasLogStamp(disk: Disk, manifest: Manifest, root: string): boolean {
  const stamps = { copyStamp: null, logStamp: logStampOf(disk, root) };
  return manifest.volume !== undefined && isOriginal(manifest, stamps);
}

/**
 * For a log directory without any file of a node: whether the entry's change may still be in effect on an unmounted
 * volume. Example: a repair refills the new disk of n3. Its undo leaves `log/` empty, and so does a failed mount.
 * Only the stamp of the directory, or the record of the undo, shows that the copies were deleted.
 */
export function mayBeUnmounted(
  disk: Disk,
  entry: string,
  manifest: Manifest,
  root: string,
): boolean {
  return !hasLogStamp(disk, manifest, root) && placeOfUndo(disk, entry, root) !== 'here';
}

/** @param ifLost what to do if the volume cannot be mounted. */
export function unmountedVolume(path: string, ifLost: string): RefusedError {
  return new RefusedError(
    'ENOCOPY',
    `${path}: refused, the log directory has no files of a node: check that the volume is mounted, and run this command again. If the volume is permanently lost, ${ifLost}`,
  );
}
