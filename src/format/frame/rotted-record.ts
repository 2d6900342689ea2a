import { crc32 } from './crc32.js';
import { HEADER_LIMIT } from './damaged-record.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES, MIN_PAYLOAD_BYTES } from './frame.js';
import { frameChecksumMatches, readU32, startsWithMagic, type FrameHead } from './frame-header.js';
import { readStoredRecord, storedHeaders } from './stored-record.js';
import { isOneBit } from '../healing/heal-bits.js';
import { bitsOfSyndrome } from '../healing/syndrome.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';

/** Number of trailing zeros in a record with an empty value and no headers. */
const MAX_TRAILING_ZEROS = 8;

/** The chance that one bit explains the checksum of a torn write grows with its size. At this size, it is 1 in 4,000. */
const MAX_SEARCHED_PAYLOAD_BYTES = 128 * 1024;

/**
 * Whether an apparently torn tail may be a fully written record that was corrupted later. That is
 * the case if the data ends where the header or the field lengths say the record ends. An
 * interrupted write would end earlier.
 *
 * The data of a complete record also ends earlier if its value is empty or ends in zeros. Only the checksum
 * can show that such a record is complete.
 */
export function mayBeRecord(source: ByteSource, validBytes: number): boolean {
  if (source.size - validBytes < MIN_FRAME_BYTES) return false;
  const header = readBytes(source, validBytes, FRAME_HEADER_BYTES);
  if (!startsWithMagic(header)) return false;
  const dataEnd = writtenEnd(source, validBytes);
  const isEnd = (end: number): boolean => dataEnd <= end && dataEnd >= end - MAX_TRAILING_ZEROS;

  const length = readU32(header, 2);
  const frame = {
    position: validBytes,
    end: validBytes + FRAME_HEADER_BYTES + length,
    checksum: readU32(header, 6),
  };
  const fitsFile = length >= MIN_PAYLOAD_BYTES && frame.end <= source.size;
  if (fitsFile && (isEnd(frame.end) || hasOneFlippedBit(source, frame))) return true;

  // The length in the header may be the corrupt part.
  const record = readStoredRecord(source, validBytes, source.size, HEADER_LIMIT);
  if (record === null) return false;
  // Blank space reads as empty fields. Example: a write that stops after the key looks like a record without a value.
  const lastValue = ([...storedHeaders(source, record)].at(-1) ?? record).value;
  const mayEndInBlankSpace = fitsFile && frame.end > record.fieldsEnd && lastValue.length === 0;
  if (isEnd(record.fieldsEnd) && !mayEndInBlankSpace) return true;
  return frameChecksumMatches(source, { ...frame, end: record.fieldsEnd });
}

/** Whether one flipped bit in the payload or the checksum explains why the two disagree. */
function hasOneFlippedBit(
  source: ByteSource,
  { position, end, checksum }: Omit<FrameHead, 'offset'>,
): boolean {
  const payloadBytes = end - position - FRAME_HEADER_BYTES;
  if (payloadBytes > MAX_SEARCHED_PAYLOAD_BYTES) return false;
  const payload = readBytes(source, position + FRAME_HEADER_BYTES, payloadBytes);
  const syndrome = (crc32(payload) ^ checksum) >>> 0;
  return isOneBit(syndrome) || [...bitsOfSyndrome(syndrome, payloadBytes)].length > 0;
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
