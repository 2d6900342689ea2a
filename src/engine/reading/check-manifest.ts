import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { StorageError, isMediaError, isMissing } from '../../errors.js';
import type { ScanState } from '../../format/kernel/scan-state.js';
import { manifestPath } from '../../format/layout/names.js';
import { believedBytes, recordsOfLonger } from '../../format/sidecar/file-manifest.js';
import type { ManifestStatus } from '../../policy/findings/file-facts.js';
import type { LogFile } from '../copies/copy-files.js';

const LIMIT_BYTES = 65536;

/** Reads the manifest that is to be held against the frames of a sealed file; `null` if there is none. @throws StorageError */
export function findManifest(
  disk: Disk,
  { path, sealed, manifested }: Pick<LogFile, 'path' | 'sealed' | 'manifested'>,
  toleratesBadSectors = false,
): Uint8Array | null {
  if (!sealed || !manifested) return null;
  try {
    return readSmallFile(disk, manifestPath(path), LIMIT_BYTES);
  } catch (error) {
    if (isMissing(error)) return null;
    // As wrong as an empty one.
    if (error instanceof StorageError && error.code === 'EFBIG') return new Uint8Array(0);
    if (toleratesBadSectors && isMediaError(error)) return new Uint8Array(0);
    throw error;
  }
}

/** Whether a manifest says anything else than the one that the frames are due. */
export function isBadManifest(onDisk: Uint8Array | null, ofFrames: Uint8Array | null): boolean {
  if (onDisk === null || ofFrames === null || Buffer.compare(onDisk, ofFrames) === 0) return false;
  // An empty file does not tell its format.
  return [onDisk, ofFrames].some((manifest) => believedBytes(Buffer.from(manifest), 0) !== 0);
}

/** @param isChecked it was read, and the frames are sound, so that `isBad` tells. */
export function manifestStatus(
  { sealed, manifested }: Pick<LogFile, 'sealed' | 'manifested'>,
  isChecked: boolean,
  isBad: boolean,
): ManifestStatus {
  if (!manifested) return 'absent';
  if (!sealed) return 'cache';
  return !isChecked ? 'unchecked' : isBad ? 'bad' : 'ok';
}

/** Behind the last record that a manifest counts and that its file does not have; `null` if there is none. */
export function endInManifest(
  manifest: Uint8Array | null,
  { baseOffset, records }: Pick<ScanState, 'baseOffset' | 'records'>,
  validBytes: number,
): bigint | null {
  const total = manifest && recordsOfLonger(manifest, validBytes);
  return total !== null && total > records ? baseOffset + total : null;
}
