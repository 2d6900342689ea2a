import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { StorageError, isMediaError, isMissing } from '../../errors.js';
import type { ScanState } from '../../format/kernel/scan-state.js';
import { manifestPath } from '../../format/layout/names.js';
import {
  MAX_MANIFEST_BYTES,
  matchesScan,
  parseManifest,
  type FileSummary,
} from '../../format/sidecar/file-manifest.js';
import type { ManifestStatus } from '../../policy/segment/findings/file-facts.js';
import type { LogFile } from '../copies/copy-files.js';
import type { CatalogueFile } from '../../policy/segment/frame-runs/catalogue.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import type { FileContent } from '../../format/sidecar/file-content.js';
import { NO_HOLES, type DeclaredHole } from '../../format/sidecar/holes.js';

/** Reads a file's manifest; `null` if it has none or is not sealed. @throws StorageError */
export function findManifest(
  disk: Disk,
  { path, sealed, manifested }: Pick<LogFile, 'path' | 'sealed' | 'manifested'>,
  toleratesBadSectors = false,
): Uint8Array | null {
  if (!sealed || !manifested) return null;
  try {
    return readSmallFile(disk, manifestPath(path), MAX_MANIFEST_BYTES);
  } catch (error) {
    if (isMissing(error)) return null;
    // Treat an oversized manifest as empty, which is also invalid.
    if (error instanceof StorageError && error.code === 'EFBIG') return new Uint8Array(0);
    if (toleratesBadSectors && isMediaError(error)) return new Uint8Array(0);
    throw error;
  }
}

/**
 * Whether an intact file has another manifest than its frames give. An absent manifest is never bad.
 *
 * @param scanned `null` if the file must have no manifest.
 */
export function isBadManifest(onDisk: Uint8Array | null, scanned: FileSummary | null): boolean {
  return onDisk !== null && !matchesScan(parseManifest(onDisk), scanned);
}

/**
 * Describes an intact manifest. The records have changed if their frames have the recorded size and another hash.
 *
 * @param actual the totals of the frames; `null` if the file is corrupt or empty.
 */
export function describeManifest(
  onDisk: Uint8Array | null,
  actual: FileSummary | null,
): CatalogueFile['manifest'] {
  const stored = parseManifest(onDisk);
  if (!stored) return undefined;
  return {
    ...stored,
    isChanged: actual?.storedBytes === stored.storedBytes && actual.hash !== stored.hash,
  };
}

/**
 * @param onDisk `null` if the manifest could not be read.
 * @param scanned the totals of the frames, `null` if there are none, or `damaged` if the scan did not reach them all.
 * @param declared the holes that the manifest validly declares.
 */
export function manifestStatus(
  { sealed, manifested }: Pick<LogFile, 'sealed' | 'manifested'>,
  onDisk: Uint8Array | null,
  scanned: FileSummary | null | 'damaged',
  declared: readonly DeclaredHole[] = NO_HOLES,
): ManifestStatus {
  if (!manifested) return 'absent';
  if (!sealed) return 'cache';

  if (onDisk === null || scanned === 'damaged') return 'unchecked';

  // A manifest of version 2 that declares nothing for this file is another file's.
  const manifest = parseManifest(onDisk);
  if (manifest?.declaration && declared.length === 0) return 'bad';
  return matchesScan(manifest, scanned) ? 'ok' : 'bad';
}

/** The totals that a manifest must have. With declared holes, its stored bytes are the size of the whole file. */
export function summaryOfScan(
  content: FileContent | undefined,
  { format, validBytes, fileBytes }: LogFileReading,
  declared: readonly DeclaredHole[],
): FileSummary | null {
  if (declared.length === 0) return content?.summary(validBytes) ?? null;

  // If every frame is in a hole, the totals do not show the format.
  const summary = content?.summary(fileBytes);
  return summary ? { ...summary, isBatch: format.name === 'batch' } : null;
}

/** `nextOffset` is needed only if the scan has crossed holes. */
type ScannedRecords = Pick<ScanState, 'baseOffset' | 'records'> &
  Partial<Pick<ScanState, 'nextOffset'>>;

/**
 * If the manifest has records after the last of the log file, returns the offset after them. Counts would not do:
 * a backup with offsets 0 to 6 has as many records as a manifest for 0 to 7 that declares offset 3 lost.
 */
export function endInManifest(
  manifest: Uint8Array | null,
  { baseOffset, records, nextOffset = baseOffset + BigInt(records) }: ScannedRecords,
  validBytes: number,
): bigint | null {
  const sealed = parseManifest(manifest);
  if (!sealed || sealed.storedBytes <= validBytes) return null;

  let end = baseOffset + sealed.records;
  for (const { from, count } of sealed.declaration?.holes ?? []) if (from < end) end += count;
  return end > nextOffset ? end : null;
}
