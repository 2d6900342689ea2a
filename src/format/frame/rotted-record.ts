import { HEADER_LIMIT } from './damaged-record.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES, MIN_PAYLOAD_BYTES } from './frame.js';
import { readU32, startsWithMagic } from './frame-header.js';
import { readStoredRecord } from './stored-record.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';

/** Number of trailing zeros in a record with an empty value and no headers. */
const MAX_TRAILING_ZEROS = 8;

/**
 * Whether an apparently torn tail may be a fully written record that was corrupted later. That is
 * the case if the data ends where the header or the field lengths say the record ends. An
 * interrupted write would end earlier.
 */
export function mayBeRecord(source: ByteSource, validBytes: number): boolean {
  if (source.size - validBytes < MIN_FRAME_BYTES) return false;
  const header = readBytes(source, validBytes, FRAME_HEADER_BYTES);
  if (!startsWithMagic(header)) return false;
  const dataEnd = writtenEnd(source, validBytes);
  const isEnd = (end: number): boolean =>
    end <= source.size && dataEnd <= end && dataEnd >= end - MAX_TRAILING_ZEROS;
  const length = readU32(header, 2);
  if (length >= MIN_PAYLOAD_BYTES && isEnd(validBytes + FRAME_HEADER_BYTES + length)) return true;
  const record = readStoredRecord(source, validBytes, source.size, HEADER_LIMIT);
  return record !== null && isEnd(record.fieldsEnd);
}

/** Whether the bytes after the last valid frame are a partially written record. */
export function isUnfinished(source: ByteSource, validBytes: number): boolean {
  const leftBytes = source.size - validBytes;
  if (leftBytes < FRAME_HEADER_BYTES) return true;
  const header = readBytes(source, validBytes, FRAME_HEADER_BYTES);
  if (!startsWithMagic(header) || mayBeRecord(source, validBytes)) return false;
  // Data after the record proves that its write finished. Check the field lengths too, because the
  // header may be corrupt.
  const dataEnd = writtenEnd(source, validBytes);
  const record = readStoredRecord(source, validBytes, source.size, HEADER_LIMIT);
  return (
    dataEnd <= validBytes + FRAME_HEADER_BYTES + readU32(header, 2) &&
    (record === null || dataEnd <= record.fieldsEnd)
  );
}
