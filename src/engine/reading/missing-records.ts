/*
 * A file can lack records although all its frames are valid. `dump` and `salvage` look for a cheap sign of such a
 * loss. Only then do they scan the file as `inspect` does, and that scan decides.
 */
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import type { VolumeLosses } from '../cluster/volume-losses.js';
import type { FileTarget } from '../copies/file-targets.js';
import { endInManifest } from './check-manifest.js';
import { inspectFileSteps } from './inspect-file.js';
import type { Problem } from '../runtime/problem.js';
import { isStorageError, orNull } from '../../errors.js';
import type { FrameFormat } from '../../format/frame-format.js';
import { sidecarPath } from '../../format/layout/names.js';
import { readBytes } from '../../format/scan/byte-source.js';
import { parseManifest } from '../../format/sidecar/file-manifest.js';
import { indexedEndOffset } from '../../format/sidecar/indexed-end.js';
import { SIDECAR_ENTRY_BYTES } from '../../format/sidecar/sidecar.js';
import { missingRecordsIn } from '../../policy/segment/findings/missing-records.js';

/** The index of a large file has megabytes, and only its last entries can lie beyond the file's end. */
const LAST_ENTRIES = 64;

/** Where the valid frames of a file end. */
export interface FramesEnd {
  readonly format: FrameFormat;
  readonly nextOffset: bigint;
  readonly validBytes: number;
}

/**
 * Whether the sidecars of a sealed file list data after its last record. A valid manifest has a checksum and the exact
 * size, so it saves reading the index. An unreadable index lists nothing.
 */
export function sidecarsListMore(
  disk: Disk,
  { path, baseOffset, sealed, indexed }: FileTarget,
  manifest: Uint8Array | null,
  { format, nextOffset, validBytes }: FramesEnd,
): boolean {
  if (!sealed) return false;

  if (parseManifest(manifest)?.storedBytes === validBytes) return false;
  if (endInManifest(manifest, { baseOffset, records: 0, nextOffset }, validBytes) !== null)
    return true;

  const entries = indexed ? orNull(() => readLastEntries(disk, path), isStorageError) : null;
  if (entries === null) return false;
  return indexedEndOffset(entries, nextOffset, validBytes, format.leastRecordBytes) !== null;
}

function readLastEntries(disk: Disk, logPath: string): Uint8Array {
  return withFile(disk, sidecarPath(logPath), (index) => {
    const entries = Math.floor(index.size / SIDECAR_ENTRY_BYTES);
    const start = Math.max(0, entries - LAST_ENTRIES) * SIDECAR_ENTRY_BYTES;
    return readBytes(index, start, index.size - start);
  });
}

/**
 * Scans a file, and returns a problem for each finding about missing records. Periodically yields the position reached.
 *
 * @throws StorageError on a read error, or `ECHANGED` if a concurrent write may explain a finding.
 */
export function* findMissingRecords(
  disk: Disk,
  target: FileTarget,
  losses: VolumeLosses,
): Interruptible<Problem[]> {
  const known = losses.ofFile(target);
  const loss = typeof known === 'object' ? known : undefined;
  const { report } = yield* inspectFileSteps(
    disk,
    { ...target, ...(loss && { loss }) },
    { preallocBytes: 0 },
  );

  return missingRecordsIn(report, loss?.seal.lost ?? []).map((finding) => ({
    path: target.path,
    code: 'ERECORDS',
    message: `${target.path}: ${finding.describe(report).join(' ')} Read another replica, and run malachi diagnose on all volumes.`,
    exitCode: 1,
  }));
}
