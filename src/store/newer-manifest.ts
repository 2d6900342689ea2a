/* Recognizes a manifest that a newer server wrote. See `format/newer-data.ts`. */
import type { Disk } from '../disk/disk.js';
import { withBoundedFile } from '../disk/file-source.js';
import { hasCode, isMediaError, isMissing, orNull, type RefusedError } from '../errors.js';
import { refuseNewerData } from '../format/newer-data.js';
import { readBytes } from '../format/scan/byte-source.js';
import { describeNewerManifest } from '../format/sidecar/file-manifest.js';

/** A later version may be much larger than any known one. */
const MAX_NEWER_MANIFEST_BYTES = 64 * 1024 * 1024;

const isNoManifest = (error: unknown): boolean =>
  isMissing(error) || hasCode('EFBIG', 'EISDIR', 'ENOTREG')(error);

/**
 * Returns `null` unless the manifest at `path` is newer.
 *
 * @param toleratesBadSectors a manifest with a bad sector counts as corrupt, so that a repair can replace it.
 * @throws StorageError for any other failure, which may hide a newer version.
 */
export function refusalOfManifest(
  disk: Disk,
  path: string,
  toleratesBadSectors = true,
): RefusedError | null {
  const isCorrupt = (error: unknown): boolean => toleratesBadSectors && isMediaError(error);
  const read = (): Uint8Array | null =>
    withBoundedFile(disk, path, MAX_NEWER_MANIFEST_BYTES, (source) =>
      orNull(() => readBytes(source, 0, source.size), isCorrupt),
    );

  const bytes = orNull(read, isNoManifest);
  const finding = bytes && describeNewerManifest(bytes);
  return finding === null ? null : refuseNewerData(path, finding);
}

/** @throws RefusedError `ENEWER`; StorageError. */
export function requireKnownManifest(disk: Disk, path: string, toleratesBadSectors = true): void {
  const refusal = refusalOfManifest(disk, path, toleratesBadSectors);
  if (refusal) throw refusal;
}
