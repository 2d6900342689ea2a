import { dirname } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { pathExists, removeIfExists, replaceFile } from '../disk/durable.js';
import { RefusedError } from '../errors.js';
import { manifestPath } from '../format/layout/names.js';
import type { SegmentFiles } from './segment-files.js';
import { requireKnownManifest } from './newer-manifest.js';

/** Whether the file's `.sealed` marker exists. @throws StorageError */
export function isSealed(disk: Disk, files: SegmentFiles): boolean {
  return pathExists(disk, files.sealedPath);
}

/**
 * Durably writes a file's index, then its `.sealed` marker. The caller must sync the log file
 * first, because the marker must reach the disk last.
 *
 * @throws StorageError
 */
export function writeSeal(disk: Disk, files: SegmentFiles, sidecar: Uint8Array): void {
  requireKnownManifest(disk, manifestPath(files.logPath));
  // This store does not write manifests, so remove any existing manifest, which may be stale.
  removeIfExists(disk, manifestPath(files.logPath));
  replaceFile(disk, files.sidecarPath, sidecar);
  writeMarker(disk, files.sealedPath);
}

/** A node refuses this too: the segment would be sealed at the corruption, and its intact replicas truncated there. */
export function corruptTailRefusal({ logPath }: SegmentFiles): RefusedError {
  return new RefusedError(
    'EDAMAGED',
    `${logPath}: refused to seal, the file has a corrupt tail. Repair it from a replica, or truncate it first`,
  );
}

/** Durably creates an empty marker file unless it exists. @throws StorageError */
export function writeMarker(disk: Disk, path: string): void {
  if (pathExists(disk, path)) disk.syncDirectory(dirname(path));
  else replaceFile(disk, path, new Uint8Array(0));
}

/**
 * Durably removes the marker, index and manifest of a log file that is missing or about to be
 * emptied. A leftover marker would seal the next records under that name.
 *
 * @throws StorageError
 */
export function removeCompanions(disk: Disk, files: SegmentFiles): void {
  requireKnownManifest(disk, manifestPath(files.logPath));
  const paths = [files.sealedPath, files.sidecarPath, manifestPath(files.logPath)];
  const removedPaths = paths.filter((path) => removeIfExists(disk, path));
  if (removedPaths.length > 0) disk.syncDirectory(files.directory);
}
