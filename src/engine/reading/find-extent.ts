import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { StorageError } from '../../errors.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { sumFrames } from '../../format/scan/find-frames.js';
import { extentOf, unreadExtent, type FileExtent } from '../../policy/segment/findings/logs.js';
import type { LogFile } from '../copies/copy-files.js';
import { withLogFile } from './scan-log-file.js';
import { LAST_RECORD, seekRecord } from './seek-record.js';
import { declaredHolesOf } from '../copies/declared-holes.js';

/**
 * Finds the end of a file's records by scanning from its last index entry, or from the start if it
 * has holes or no index. The end of an unreadable file is reported as unknown.
 */
export function* findExtentSteps(disk: Disk, file: LogFile): Interruptible<FileExtent> {
  const { path, baseOffset } = file;
  try {
    return yield* withLogFile(disk, path, function* (source, kernel) {
      const holes = declaredHolesOf(disk, file, { fileBytes: source.size });
      const from = holes.length > 0 ? 0 : seekRecord(disk, file, source, LAST_RECORD);
      const reading = yield* readLogFile(source, kernel, { baseOffset, from, holes, parse: true });
      const { format, validBytes, state, isDamaged } = reading;
      const { lastOffset } = state;
      const endsInRecord = lastOffset !== null && holes.length === 0;
      const nextOffset = endsInRecord ? lastOffset + 1n : state.nextOffset;
      const beyond = isDamaged
        ? yield* sumFrames(format.find(source, validBytes + 1, kernel), nextOffset)
        : null;
      return extentOf({
        path,
        baseOffset,
        nextOffset,
        fileBytes: source.size,
        validBytes,
        format: format.name,
        beyond,
      });
    });
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return unreadExtent(file);
  }
}
