import type { Disk } from '../disk/disk.js';
import { readSmallFile } from '../disk/file-source.js';
import { unlessMissing } from '../errors.js';
import { declaresHoles, mayDeclareHoles, parseManifest } from '../format/sidecar/file-manifest.js';

/**
 * Whether the manifest at `path` exists and declares holes. Reads no manifest of an ordinary size.
 * @throws StorageError
 */
export function isManifestWithHoles(
  disk: Disk,
  path: string,
  sizeBytes = unlessMissing(() => disk.stat(path).size),
): boolean {
  if (sizeBytes === null || !mayDeclareHoles(sizeBytes)) return false;
  return declaresHoles(parseManifest(readSmallFile(disk, path, sizeBytes)));
}
