import { isBytes } from '../../basics/realms.js';
import type { Disk } from '../../disk/disk.js';
import { readSmallFile } from '../../disk/file-source.js';
import { StorageError } from '../../errors.js';
import { sidecarPath } from '../../format/layout/names.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import type { LogFileReading } from '../../format/scan/read-log-file.js';
import {
  intervalOf,
  assessSidecar,
  type SidecarAssessment,
} from '../../format/sidecar/assess-sidecar.js';
import { indexedEndOffset } from '../../format/sidecar/indexed-end.js';
import { DEFAULT_INDEX_INTERVAL, SidecarBuilder } from '../../format/sidecar/sidecar.js';

/** A sidecar index's contents, its read error, or `large` if it is too big to be valid. */
export type FoundIndex = Uint8Array | 'large' | StorageError;

/** Reads a sidecar index. A read error is returned, and only thrown if the index is checked. */
export function findIndex(disk: Disk, logPath: string, fileBytes: number): FoundIndex {
  try {
    // An entry is smaller than the smallest frame.
    return readSmallFile(disk, sidecarPath(logPath), fileBytes + 65536);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return error.code === 'EFBIG' ? 'large' : error;
  }
}

/** Creates an index builder with the same entry interval as the existing index. */
export function builderLike(index: FoundIndex): SidecarBuilder {
  const isRead = isBytes(index);
  return new SidecarBuilder(isRead ? intervalOf(index) : DEFAULT_INDEX_INTERVAL);
}

/**
 * Validates the sidecar index of a file whose tail is clean or blank.
 *
 * @param builder the index rebuilt during the scan.
 * @throws StorageError if the index could not be read.
 */
export function validateIndex(
  index: FoundIndex,
  builder: SidecarBuilder,
  source: ByteSource,
  validBytes: number,
): SidecarAssessment {
  if (index instanceof StorageError) throw index;
  if (index !== 'large') return assessSidecar(index, builder, source, validBytes);
  const position = BigInt(validBytes);
  return { status: 'bad', entries: null, detail: 'trailing_bytes', position };
}

/** If the index refers to records beyond the log file's end, returns the offset after the last. */
export function endInIndex(
  index: FoundIndex | null,
  { state, validBytes, format }: LogFileReading,
): bigint | null {
  if (!isBytes(index)) return null;
  return indexedEndOffset(index, state.nextOffset, validBytes, format.leastRecordBytes);
}
