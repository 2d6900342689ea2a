/* Finds the log files on a volume that its node would not read, because fsck or an operator has moved them. */
import { dirname, join, relative } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { isStorageError, orNull } from '../../errors.js';
import { readBatchHead } from '../../format/batch/batch-head.js';
import { readFrameHead } from '../../format/frame/frame-header.js';
import { LOST_AND_FOUND, parseLogName } from '../../format/layout/names.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { Listing } from '../../policy/naming/classify-directory.js';
import {
  filesNestedIn,
  filesOutsideCopies,
  liveCopies,
} from '../../policy/naming/outside-files.js';
import type { UnreadLog } from '../../policy/start/assess-volumes.js';
import { hasLogName, listingOf } from './find-volumes.js';

interface FirstFrame {
  readonly offset: bigint;
  readonly checksum: number;
}

/** Directories that cannot be listed are skipped: only root may read `lost+found`, and nearly every volume has one. */
export function findUnreadLogs(disk: Disk, root: Listing): UnreadLog[] {
  const volume = hasLogName(root.path) ? listingOf(disk, join(root.path, '..')) : null;
  const recovered = ancestorsOf((volume ?? root).realPath()).map((directory) =>
    listingOf(disk, join(directory, LOST_AND_FOUND)),
  );

  const logs = filesOutsideCopies({ root, volume, recovered }).flatMap((file) => {
    const baseOffset = file.baseOffset ?? firstFrameOf(disk, file.path)?.offset;
    return baseOffset === undefined || isBlank(disk, file.path) ? [] : { ...file, baseOffset };
  });
  return withoutBackups(disk, logs, root);
}

/** Returns the log files with records in the subdirectories of a copy, relative to the copy. */
export function findNestedLogs(disk: Disk, copy: string): string[] {
  return filesNestedIn(listingOf(disk, copy))
    .filter(({ path }) => !isBlank(disk, path))
    .map(({ path }) => relative(copy, path));
}

/** `lost+found` is at the top of the file system, which can be any directory above the volume. */
function ancestorsOf(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...ancestorsOf(parent)];
}

/**
 * If no directory says whose a file is, its first frame can. Example: `saved/00000000000000000000.log` is a copy of
 * the live file of pay-r0-s0, so it has no records of an unwritten segment that also starts at offset 0.
 */
function withoutBackups(disk: Disk, logs: readonly UnreadLog[], root: Listing): UnreadLog[] {
  const offsets = new Set(logs.flatMap((log) => (log.segment === null ? log.baseOffset : [])));
  if (offsets.size === 0) return [...logs];

  const keyOf = (path: string): string | null => {
    const frame = firstFrameOf(disk, path);
    return frame && `${frame.offset} ${frame.checksum}`;
  };
  const liveKeys = new Set<string | null>();
  for (const { path, entries } of liveCopies(root)) {
    for (const { name } of entries) {
      const baseOffset = parseLogName(name);
      if (baseOffset !== null && offsets.has(baseOffset)) liveKeys.add(keyOf(join(path, name)));
    }
  }
  liveKeys.delete(null);
  return logs.filter(({ segment, path }) => segment !== null || !liveKeys.has(keyOf(path)));
}

function firstFrameOf(disk: Disk, path: string): FirstFrame | null {
  const read = () =>
    withFile(disk, path, (file) => readFrameHead(file, 0) ?? readBatchHead(file, 0));
  return orNull(read, isStorageError);
}

/** An unreadable file may have records. */
function isBlank(disk: Disk, path: string): boolean {
  const read = () => withFile(disk, path, (file) => writtenEnd(file, 0));
  return orNull(read, isStorageError) === 0;
}
