import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../disk/disk.js';
import { readSmallFile } from '../disk/file-source.js';
import { unlessMissing } from '../errors.js';
import { declaresHoles, mayDeclareHoles, parseManifest } from '../format/sidecar/file-manifest.js';
import { manifestPath } from '../format/layout/names.js';
import { NO_HOLES, validHoles, type DeclaredHole } from '../format/sidecar/holes.js';
import { pathExists } from '../disk/durable.js';
import type { SegmentFiles } from './segment-files.js';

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

/** What a caller has already read of a log file. Each part saves system calls. */
export interface KnownOfFile {
  /** The manifest's contents; `null` if there is none. */
  readonly manifest?: Uint8Array | null;
  readonly fileBytes?: number;
}

/**
 * Returns the holes that a sealed log file declares, in ascending order.
 * @throws StorageError
 */
export function holesOfSealedFile(
  disk: Disk,
  { path, baseOffset }: { readonly path: string; readonly baseOffset: bigint },
  { manifest = readLongManifest(disk, manifestPath(path)), fileBytes }: KnownOfFile = {},
): readonly DeclaredHole[] {
  if (manifest === null || !mayDeclareHoles(manifest.length)) return NO_HOLES;
  return validHoles(parseManifest(manifest), {
    segment: basename(resolve(dirname(path))),
    baseOffset,
    fileBytes: fileBytes ?? disk.stat(path).size,
  });
}

/** Returns `null` if the manifest is missing, or if its size rules out version 2. */
function readLongManifest(disk: Disk, path: string): Uint8Array | null {
  return unlessMissing(() => {
    const { size } = disk.stat(path);
    return mayDeclareHoles(size) ? readSmallFile(disk, path, size) : null;
  });
}

/** Like `holesOfSealedFile`, for a file of the store that need not be sealed. @throws StorageError */
export function holesOfSegment(
  disk: Disk,
  files: SegmentFiles,
  fileBytes: number,
): readonly DeclaredHole[] {
  const { logPath: path, baseOffset, sealedPath } = files;
  const holes = holesOfSealedFile(disk, { path, baseOffset }, { fileBytes });
  return holes.length > 0 && pathExists(disk, sealedPath) ? holes : NO_HOLES;
}
