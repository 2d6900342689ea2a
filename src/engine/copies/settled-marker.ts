import { join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { parseSettled, type SettledClaim } from '../../format/layout/markers.js';
import { SETTLED_MARKER } from '../../format/layout/names.js';
import type { CopyFiles } from './copy-files.js';

const LIMIT_BYTES = 65536;

/** What a copy's `SETTLED` marker vouches for, if it has one. @throws StorageError */
export function readSettled(
  disk: Disk,
  { path, settledMarker }: Pick<CopyFiles, 'path' | 'settledMarker'>,
): SettledClaim {
  if (!settledMarker) return { settled: null };
  const text = readSmallFile(disk, join(path, SETTLED_MARKER), LIMIT_BYTES).toString('utf8');
  return text === '' ? { settled: null, settledByNode: true } : { settled: parseSettled(text) };
}

/** For an inventory, which can have a million copies: the second key is there only where it says something. */
export function claimOf({ settled, settledByNode }: SettledClaim): SettledClaim {
  return settledByNode === true ? { settled, settledByNode } : { settled };
}
