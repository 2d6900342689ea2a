import { basename, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { listCopyFiles } from '../../engine/copies/copy-files.js';
import { StorageError } from '../../errors.js';
import { readInChunks } from '../../format/scan/byte-source.js';
import type { SegmentDiagnosis } from '../../policy/segment/assess/diagnose-segment.js';

/**
 * Returns the directories of copies that already have an identical backup. Backing them up on every
 * run would fill the disk.
 *
 * @param backups backup directories by segment.
 */
export function alreadyBackedUp(
  disk: Disk,
  backups: ReadonlyMap<string, readonly string[]>,
  segments: readonly SegmentDiagnosis[],
): Set<string> {
  const directories = segments.flatMap(({ segment, copies }) => {
    const places = backups.get(segment) ?? [];
    return copies.flatMap(({ directory }) => {
      const isBackedUp = places.some(
        (place) => directory !== null && backupMatches(disk, directory, place),
      );
      return isBackedUp && directory !== null ? directory : [];
    });
  });
  return new Set(directories);
}

/** Whether the backup contains every log file of the copy, byte for byte. False on a read error. */
function backupMatches(disk: Disk, directory: string, backupDirectory: string): boolean {
  try {
    return listCopyFiles(disk, directory).logFiles.every(({ path }) =>
      isSameFile(disk, path, join(backupDirectory, basename(path))),
    );
  } catch (error) {
    if (error instanceof StorageError) return false;
    throw error;
  }
}

function isSameFile(disk: Disk, path: string, other: string): boolean {
  if (disk.stat(path).size !== disk.stat(other).size) return false;
  return withFile(disk, path, (one) =>
    withFile(disk, other, (two) => {
      const pieces = readInChunks(two, 0, two.size);
      for (const piece of readInChunks(one, 0, one.size)) {
        const next = pieces.next();
        if (next.done === true || Buffer.compare(piece, next.value) !== 0) return false;
      }
      return true;
    }),
  );
}
