import { HEADER_LIMIT } from './damaged-record.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES, MIN_PAYLOAD_BYTES } from './frame.js';
import { readU32, startsWithMagic } from './frame-header.js';
import { readStoredRecord } from './stored-record.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';

/** A record without headers, and with an empty value, ends in as many zeros. */
const ZEROS_OF_A_RECORD = 8;

/**
 * Whether a torn tail may be a record that was written whole, and rotted since: it is written up to where its header, or
 * the lengths of its fields, say that it ends, and nothing is behind it. A write that did not finish gives out before.
 */
export function mayBeRecord(source: ByteSource, validBytes: number): boolean {
  if (source.size - validBytes < MIN_FRAME_BYTES) return false;
  const header = readBytes(source, validBytes, FRAME_HEADER_BYTES);
  if (!startsWithMagic(header)) return false;
  const dataEnd = writtenEnd(source, validBytes);
  const isEnd = (end: number): boolean =>
    end <= source.size && dataEnd <= end && dataEnd >= end - ZEROS_OF_A_RECORD;
  const length = readU32(header, 2);
  if (length >= MIN_PAYLOAD_BYTES && isEnd(validBytes + FRAME_HEADER_BYTES + length)) return true;
  const record = readStoredRecord(source, validBytes, source.size, HEADER_LIMIT);
  return record !== null && isEnd(record.fieldsEnd);
}

/** Whether the bytes behind a file's last good frame begin a record, and give out before it ends. */
export function isUnfinished(source: ByteSource, validBytes: number): boolean {
  const leftBytes = source.size - validBytes;
  if (leftBytes < FRAME_HEADER_BYTES) return true;
  const header = readBytes(source, validBytes, FRAME_HEADER_BYTES);
  if (!startsWithMagic(header) || mayBeRecord(source, validBytes)) return false;
  // Where anything was written behind it, it was finished: by its header, or by its fields if that has rotted.
  const dataEnd = writtenEnd(source, validBytes);
  const record = readStoredRecord(source, validBytes, source.size, HEADER_LIMIT);
  return (
    dataEnd <= validBytes + FRAME_HEADER_BYTES + readU32(header, 2) &&
    (record === null || dataEnd <= record.fieldsEnd)
  );
}
