import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { parseSettled, type SettledClaim } from '../../format/layout/markers.js';
import { SETTLED_MARKER } from '../../format/layout/names.js';
import type { CopyFiles } from './copy-files.js';

const LIMIT_BYTES = 65536;

/** Reads a copy's `SETTLED` marker, if any. Nodes write it empty. @throws StorageError */
export function readSettled(
  disk: Disk,
  { path, settledMarker }: Pick<CopyFiles, 'path' | 'settledMarker'>,
): SettledClaim {
  if (!settledMarker) return { settled: null };
  const text = readSmallFile(disk, join(path, SETTLED_MARKER), LIMIT_BYTES).toString('utf8');
  return text === '' ? { settled: null, settledByNode: true } : { settled: parseSettled(text) };
}

/** Omits `settledByNode` unless it is true, because an inventory can list a million copies. */
export function claimOf({ settled, settledByNode }: SettledClaim): SettledClaim {
  return settledByNode === true ? { settled, settledByNode } : { settled };
}
