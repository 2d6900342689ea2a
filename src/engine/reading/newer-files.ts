/* Finds the manifests and batches that a newer server wrote. See `format/newer-data.ts`. */
import { join } from 'node:path';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { findNewerBatch, type FrameBoundary } from '../../format/batch/newer-batches.js';
import { hasMagic, type FrameFormat } from '../../format/frame-format.js';
import { manifestPath } from '../../format/layout/names.js';
import { refuseNewerData } from '../../format/newer-data.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { ScanEnd } from '../../format/scan/judge-tail.js';
import { isDamagedEnd } from '../../format/scan/tail.js';
import { parseManifest } from '../../format/sidecar/file-manifest.js';
import type { PresentFile } from '../copies/copy-directory.js';
import type { LogFile } from '../copies/copy-files.js';
import { toProblem, type Problem } from '../runtime/problem.js';
import { refusalOfManifest, requireKnownManifest } from '../../store/newer-manifest.js';
import { isStorageError, orNull } from '../../errors.js';

/**
 * Returns the finding about a log file's manifest if that is newer. The frames can still be verified without it.
 *
 * @param onDisk the manifest, if the caller has read it. A known one then costs no system call.
 */
export function newerManifestOf(
  disk: Disk,
  { path, manifested }: Pick<LogFile, 'path' | 'manifested'>,
  onDisk: Uint8Array | null = null,
): Problem | null {
  return manifested && !parseManifest(onDisk) ? newerManifestAt(disk, manifestPath(path)) : null;
}

/** Like `newerManifestOf`, for the path of the manifest itself. */
export function newerManifestAt(disk: Disk, path: string): Problem | null {
  // The manifest's own readers report an I/O error.
  const refusal = orNull(() => refusalOfManifest(disk, path), isStorageError);
  return refusal && { ...toProblem(path, refusal), exitCode: 1 };
}

/**
 * Refuses to change any file of a copy that has a newer manifest. Example: version 2 made a manifest depend on the size
 * of its file, so trimming a blank tail would have erased the only record of the holes.
 *
 * @throws RefusedError `ENEWER`; StorageError.
 */
export function requireKnownManifests(
  disk: Disk,
  directory: string,
  presentFiles: readonly PresentFile[],
  { toleratesBadSectors = true } = {},
): void {
  for (const { kind, name } of presentFiles)
    if (kind === 'manifest') requireKnownManifest(disk, join(directory, name), toleratesBadSectors);
}

/**
 * Refuses a log file whose tail has a newer batch. Call this before the tail is classified. The whole tail is searched,
 * because a repair of earlier corruption would take such a batch for more of it. Yields the position reached.
 *
 * @throws RefusedError `ENEWER`
 */
export function* requireKnownBatches(
  path: string,
  source: ByteSource,
  end: ScanEnd,
): Interruptible<void> {
  if (!isDamagedEnd(end, source.size)) return;
  const start = { position: end.validBytes, offset: end.state.nextOffset };
  yield* requireKnownBatchesFrom(path, source, end.format, start);
}

/** Like `requireKnownBatches`, for a caller that has not scanned the file. */
export function* requireKnownBatchesFrom(
  path: string,
  source: ByteSource,
  format: FrameFormat,
  start: FrameBoundary,
): Interruptible<void> {
  // If its first magic is corrupt, a file of newer batches passes for a record file.
  if (format.name !== 'batch' && hasMagic(source)) return;

  const finding = yield* findNewerBatch(source, start);
  if (finding !== null) throw refuseNewerData(path, finding);
}
