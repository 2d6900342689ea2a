import { dirname } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { isThere, removeIfThere, replaceFile } from '../disk/durable.js';
import { manifestPath } from '../format/layout/names.js';
import type { SegmentFiles } from './segment-files.js';

/** Whether the file's `.sealed` marker is there. @throws StorageError */
export function isSealed(disk: Disk, files: SegmentFiles): boolean {
  return isThere(disk, files.sealedPath);
}

/**
 * Writes a sealed file's sidecar, then its marker, each durable before the next. The file's own bytes must be
 * durable before: the marker is the last thing to reach the disk.
 *
 * @throws StorageError
 */
export function writeSeal(disk: Disk, files: SegmentFiles, sidecar: Uint8Array): void {
  // This store writes no manifest, and leaves none that says something else than the file.
  removeIfThere(disk, manifestPath(files.logPath));
  replaceFile(disk, files.sidecarPath, sidecar);
  writeMarker(disk, files.sealedPath);
}

/** Puts an empty marker file in its place, durably, unless it is there. @throws StorageError */
export function writeMarker(disk: Disk, path: string): void {
  if (isThere(disk, path)) disk.syncDirectory(dirname(path));
  else replaceFile(disk, path, new Uint8Array(0));
}

/**
 * Durably removes what stands beside a `.log` that is not there: a marker left over would seal the next file
 * of that name.
 *
 * @throws StorageError
 */
export function removeCompanions(disk: Disk, files: SegmentFiles): void {
  const paths = [files.sealedPath, files.sidecarPath, manifestPath(files.logPath)];
  const removedPaths = paths.filter((path) => removeIfThere(disk, path));
  if (removedPaths.length > 0) disk.syncDirectory(files.directory);
}
