import { basename, dirname } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { findFileHolders } from '../../disk/file-holders.js';
import { withFileSteps } from '../../disk/file-source.js';
import { hasNextFrame } from '../../format/scan/next-frame.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { isDamage } from '../../format/scan/tail.js';
import type { ScannedLogFile } from '../../policy/overruns/seal-decision.js';
import type { CopyFileReading } from './read-copy-file.js';

/** Whether an intact frame now follows the last one that the scan found. */
export function* hasGrown(
  disk: Disk,
  path: string,
  scanned: ScannedLogFile,
): Interruptible<boolean> {
  return yield* withFileSteps(disk, path, (source) => hasNextFrame(source, scanned));
}

function hasWriter(disk: Disk, path: string): boolean {
  return findFileHolders(disk, { root: dirname(path) }).holders.some(
    (holder) =>
      ['node', 'writer'].includes(holder.role) && basename(holder.path) === basename(path),
  );
}

/**
 * Removes an append in progress from a scan result. A corrupt tail counts as an append if it has
 * since become an intact frame, or if it is a partial frame and a writer has the file open.
 *
 * @param source the open file, if its size has not changed.
 * @returns `null` if no append explains the corrupt tail.
 */
export function* withoutPendingAppend(
  disk: Disk,
  path: string,
  reading: CopyFileReading,
  source?: ByteSource,
): Interruptible<CopyFileReading | null> {
  const { scanned, readable, digests, runs } = reading;
  if (!isDamage(scanned.classification)) return reading;
  const isBeingWritten = readable.unfinished !== null && hasWriter(disk, path);
  const growth = source ? hasNextFrame(source, scanned) : hasGrown(disk, path, scanned);
  if (!isBeingWritten && !(yield* growth)) return null;
  return {
    ...reading,
    damage: null,
    tornBy: [],
    digests: digests && { ...digests, trailing: 0 },
    readable: { ...readable, verdict: 'blank', unfinished: null },
    scanned: { ...scanned, classification: 'blank', framesBeyond: 0 },
    runs: runs.filter(({ chain }) => chain),
  };
}
