/* Recognizes a manifest that a newer server wrote. See `format/newer-data.ts`. */
import type { Disk } from '../disk/disk.js';
import { readSmallFile } from '../disk/file-source.js';
import { isStorageError, orNull, type RefusedError } from '../errors.js';
import { refuseNewerData } from '../format/newer-data.js';
import { describeNewerManifest } from '../format/sidecar/file-manifest.js';

/** A later version may be much larger than any known one. */
const MAX_NEWER_MANIFEST_BYTES = 64 * 1024 * 1024;

/** Returns `null` unless the manifest at `path` is newer. */
export function refusalOfManifest(disk: Disk, path: string): RefusedError | null {
  // A manifest that cannot be read proves no version. Its own readers report the error.
  const bytes = orNull(() => readSmallFile(disk, path, MAX_NEWER_MANIFEST_BYTES), isStorageError);
  const finding = bytes && describeNewerManifest(bytes);
  return finding === null ? null : refuseNewerData(path, finding);
}

/** @throws RefusedError `ENEWER` */
export function requireKnownManifest(disk: Disk, path: string): void {
  const refusal = refusalOfManifest(disk, path);
  if (refusal) throw refusal;
}
