/* Decides whether a log file at the top of a backup can belong to a segment. */
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { isStorageError, orNull } from '../../errors.js';
import { recordsIn } from '../../format/frame-format.js';
import { frameChecksumMatches, readFrameHead } from '../../format/frame/frame-header.js';
import { isPlaceholderFrame, PLACEHOLDER_PREFIX_BYTES } from '../../format/healing/placeholder.js';
import { readBytes } from '../../format/scan/byte-source.js';
import {
  startsAnotherHistory,
  type FirstRecord,
} from '../../policy/segment/proof/first-records.js';
import type { FileToRead } from '../reading/read-in-lockstep.js';

/** Whether the backup's own files of a segment show that the loose file has other records. */
export function isOfAnotherHistory(
  disk: Disk,
  loose: FileToRead,
  segmentFiles: readonly FileToRead[],
): boolean {
  const first = firstRecordOf(disk, loose);
  if (first === null) return false;
  const counterparts = segmentFiles.filter(({ baseOffset }) => baseOffset === first.offset);
  return startsAnotherHistory(
    first,
    counterparts.flatMap((file) => firstRecordOf(disk, file) ?? []),
  );
}

/** Returns `null` if the first record is corrupt, unreadable or a placeholder, which proves nothing. */
function firstRecordOf(disk: Disk, { path, baseOffset }: FileToRead): FirstRecord | null {
  const read = (): FirstRecord | null =>
    withFile(disk, path, (file) => {
      const records = recordsIn(file, baseOffset);
      const head = readFrameHead(records, 0);
      if (head === null || !frameChecksumMatches(records, head)) return null;
      const front = readBytes(records, 0, Math.min(PLACEHOLDER_PREFIX_BYTES, head.end));
      return isPlaceholderFrame(front) ? null : { offset: head.offset, identity: head.checksum };
    });
  return orNull(read, isStorageError);
}
