import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { sidecarPath } from '../../format/layout/names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import {
  intervalOf,
  judgeSidecar,
  type SidecarJudgement,
} from '../../format/sidecar/judge-sidecar.js';
import { endNamedBy } from '../../format/sidecar/named-end.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';

/** A sidecar as it was found; `large` if it is larger than any of its file can be. */
export type FoundIndex = Uint8Array | 'large' | StorageError;

/** Reads a file's sidecar. What keeps it from being read is thrown when it is judged, if it is. */
export function findIndex(disk: Disk, logPath: string, fileBytes: number): FoundIndex {
  try {
    // An entry is smaller than the smallest frame.
    return readSmallFile(disk, sidecarPath(logPath), fileBytes + 65536);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return error.code === 'EFBIG' ? 'large' : error;
  }
}

/** For the walk over the frames: makes an index of the interval that the found one has. */
export function builderLike(index: FoundIndex): SidecarBuilder {
  const isRead = index instanceof Uint8Array;
  return new SidecarBuilder(isRead ? intervalOf(index) : DEFAULT_INDEX_INTERVAL);
}

/**
 * Judges the sidecar of a file whose frames were found clean or blank.
 *
 * @param builder what the walk made of `builderLike`.
 * @throws StorageError if it could not be read.
 */
export function judgeIndex(
  index: FoundIndex,
  builder: SidecarBuilder,
  source: ByteSource,
  validBytes: number,
): SidecarJudgement {
  if (index instanceof StorageError) throw index;
  if (index !== 'large') return judgeSidecar(index, builder, source, validBytes);
  const position = BigInt(validBytes);
  return { status: 'bad', entries: null, detail: 'trailing_bytes', position };
}

/** Behind the last record that an index tells of and that its file does not have; `null` if there is none. */
export function endInIndex(
  index: FoundIndex | null,
  { state, validBytes, format }: LogFileReading,
): bigint | null {
  if (!(index instanceof Uint8Array)) return null;
  return endNamedBy(index, state.nextOffset, validBytes, format.leastRecordBytes);
}
