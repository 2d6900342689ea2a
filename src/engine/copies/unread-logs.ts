/* Finds the log files on a volume that its node would not read, because fsck or an operator has moved them. */
import { join, relative } from 'node:path';
import { ancestors } from '../../basics/paths.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { isStorageError, orNull } from '../../errors.js';
import { readBatchHead } from '../../format/batch/batch-head.js';
import { readFrameHead } from '../../format/frame/frame-header.js';
import { LOST_AND_FOUND, parseLogName } from '../../format/layout/names.js';
import type { Listing } from '../../policy/volumes/classify-directory.js';
import {
  filesNestedIn,
  filesOutsideCopies,
  liveCopies,
  type OutsideFile,
} from '../../policy/volumes/outside-files.js';
import type { UnreadLog, VolumeFacts } from '../../policy/nodes/start/assess-volumes.js';
import { timestampAfterCorruption } from '../cluster/probe-copy.js';
import { hasLogName, listingOf } from './find-volumes.js';

interface FirstFrame {
  readonly offset: bigint;
  readonly checksum: number;
}

export function findUnreadLogs(
  disk: Disk,
  root: Listing,
): Pick<VolumeFacts, 'unreadLogs' | 'closedLostAndFound'> {
  const volume = hasLogName(root.path) ? listingOf(disk, join(root.path, '..')) : null;
  // `lost+found` is at the top of the file system, which can be any directory above the volume.
  const above = ancestors((volume ?? root).realPath()).slice(1);
  const lostAndFound = [
    ...[root, ...(volume ? [volume] : [])].map((directory) => directory.child(LOST_AND_FOUND)),
    ...above.map((path) => listingOf(disk, join(path, LOST_AND_FOUND))),
  ];

  const files = filesOutsideCopies({ root, volume, lostAndFound });
  const logs = files.flatMap((file) => readUnreadLog(disk, file) ?? []);
  const unreadLogs = withoutBackups(disk, logs, root);
  const closed = lostAndFound.find((one) => !one.isListed && hasSubdirectories(disk, one.path));
  return {
    ...(unreadLogs.length > 0 && { unreadLogs }),
    ...(closed && { closedLostAndFound: closed.path }),
  };
}

/** Returns the log files with records in the subdirectories of a copy, relative to the copy. */
export function findNestedLogs(disk: Disk, copy: string): string[] {
  return filesNestedIn(listingOf(disk, copy))
    .filter((file) => file.baseOffset !== null && readUnreadLog(disk, file) !== null)
    .map(({ path }) => relative(copy, path));
}

/** Only root may list `lost+found`, but its link count shows to anyone whether fsck has put a directory there. */
function hasSubdirectories(disk: Disk, path: string): boolean {
  const stat = orNull(() => disk.stat(path), isStorageError);
  return stat?.kind === 'directory' && stat.linkCount > 2;
}

/** Returns `null` for a file without an intact record. An unreadable file may have one if it is named like a log file. */
function readUnreadLog(disk: Disk, file: OutsideFile): UnreadLog | null {
  const { path, baseOffset: namedOffset } = file;
  try {
    const baseOffset = namedOffset ?? firstFrameOf(disk, path)?.offset;
    if (baseOffset === undefined) return null;
    const firstTimestamp = timestampAfterCorruption(disk, [{ path, baseOffset }]);
    return firstTimestamp === null ? null : { ...file, baseOffset, firstTimestamp };
  } catch (error) {
    if (!isStorageError(error)) throw error;
    return namedOffset === null ? null : { ...file, baseOffset: namedOffset, firstTimestamp: null };
  }
}

/**
 * If no directory says whose a file is, its first frame can. Example: `saved/00000000000000000000.log` is a copy of
 * the live file of pay-r0-s0, so it has no records of an unwritten segment that also starts at offset 0.
 */
function withoutBackups(disk: Disk, logs: readonly UnreadLog[], root: Listing): UnreadLog[] {
  const offsets = new Set(logs.flatMap((log) => (log.segment === null ? log.baseOffset : [])));
  if (offsets.size === 0) return [...logs];

  const keyOf = (path: string): string | null => {
    const frame = orNull(() => firstFrameOf(disk, path), isStorageError);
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
  return withFile(disk, path, (file) => readFrameHead(file, 0) ?? readBatchHead(file, 0));
}
