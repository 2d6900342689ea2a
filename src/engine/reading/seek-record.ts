import { MAX_U64 } from '../../basics/bigints.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { RecordView } from '../../format/batch/record-view.js';
import { sidecarPath } from '../../format/layout/names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { seekByIndex } from '../../format/sidecar/index-seek.js';
import type { LogFile } from '../copies/copy-files.js';

/** An offset that seeks to the last index entry. */
export const LAST_RECORD = MAX_U64;

/** Returns the byte position from which to scan for an offset; 0 without a usable index. */
export function seekRecord(
  disk: Disk,
  { path, baseOffset, indexed }: Pick<LogFile, 'path' | 'baseOffset' | 'indexed'>,
  source: ByteSource,
  offset: bigint,
): number {
  if (source instanceof RecordView) return source.seek(offset);
  if (!indexed || offset <= baseOffset) return 0;
  try {
    return withFile(disk, sidecarPath(path), (sidecar) =>
      seekByIndex(source, sidecar, baseOffset, offset),
    );
  } catch (error) {
    // An index only saves time: without it the file is read from its start.
    if (error instanceof StorageError) return 0;
    throw error;
  }
}
