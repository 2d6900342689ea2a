import { crc32 } from '../frame/crc32.js';
import { FRAME_HEADER_BYTES, KEY_LENGTH_AT, MAGIC, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readU32 } from '../frame/frame-header.js';

/*
 * A placeholder replaces an unrecoverable record so that later records remain readable. It has no
 * key and an empty value. One header, padded with spaces, brings it to the size of the lost record.
 * Padding after the last header would also parse, but the server drops it when replicating.
 */

/** Name of the header that identifies a placeholder. */
export const PLACEHOLDER_HEADER = 'malachi-repair';

/** Size of the smallest placeholder that contains the full header name. */
export const STANDARD_PLACEHOLDER_BYTES = MIN_FRAME_BYTES + 8 + PLACEHOLDER_HEADER.length;
/** Number of leading frame bytes needed to recognize a placeholder. */
export const PLACEHOLDER_PREFIX_BYTES = STANDARD_PLACEHOLDER_BYTES;

/** Size of the smallest frame that can contain a header (with an empty name). */
export const WITH_HEADER_BYTES = MIN_FRAME_BYTES + 8;
const BLANK = 0x20;
const PIECE_BYTES = 64 * 1024;

export interface PlaceholderRecord {
  readonly offset: bigint;
  /** The preceding record's timestamp, in milliseconds since the Unix epoch. */
  readonly timestamp: bigint;
  /** Total frame size, at least 39. */
  readonly bytes: number;
}

/**
 * Encodes a placeholder deterministically, in chunks. Frames of 47 bytes or more contain the
 * header, with its name truncated to fit. Frames of 40 to 46 bytes have a value of spaces instead.
 * A 39-byte frame has no marker.
 */
export function* encodePlaceholder({
  offset,
  timestamp,
  bytes,
}: PlaceholderRecord): Generator<Uint8Array> {
  const spareBytes = bytes - MIN_FRAME_BYTES;
  if (spareBytes < 0)
    throw new RangeError(`a frame has ${MIN_FRAME_BYTES} bytes or more, not ${bytes}`);
  const name = Buffer.from(PLACEHOLDER_HEADER).subarray(0, Math.max(0, spareBytes - 8));
  const hasHeader = bytes >= WITH_HEADER_BYTES;
  const blanks = hasHeader ? spareBytes - 8 - name.length : spareBytes;
  const front = Buffer.alloc(bytes - blanks - (hasHeader ? 0 : 4));
  front.writeUInt16BE(MAGIC, 0);
  front.writeUInt32BE(bytes - FRAME_HEADER_BYTES, 2);
  front.writeBigUInt64BE(offset, FRAME_HEADER_BYTES);
  front.writeBigUInt64BE(timestamp, FRAME_HEADER_BYTES + 8);
  if (hasHeader) {
    front.writeUInt32BE(1, MIN_FRAME_BYTES - 4);
    front.writeUInt32BE(name.length, MIN_FRAME_BYTES);
    front.set(name, MIN_FRAME_BYTES + 4);
  }
  // Length of the padding: the header's value, or the record's value if there is no header.
  front.writeUInt32BE(blanks, front.length - 4);
  const rest = (): Generator<Uint8Array> => paddingChunks(blanks, hasHeader ? 0 : 4);
  let checksum = crc32(front.subarray(FRAME_HEADER_BYTES));
  for (const piece of rest()) checksum = crc32(piece, checksum);
  front.writeUInt32BE(checksum, 6);
  yield front;
  yield* rest();
}

/** Consecutive placeholders with a given total size. */
export interface PlaceholderSequence {
  readonly firstOffset: bigint;
  readonly records: number;
  readonly bytes: number;
  readonly timestamp: bigint;
}

/** Encodes the placeholders in chunks. Leftover bytes go to the first records, one each. */
export function* encodePlaceholders({
  firstOffset,
  records,
  bytes,
  timestamp,
}: PlaceholderSequence): Generator<Uint8Array> {
  for (let n = 0; n < records; n++) {
    yield* encodePlaceholder({
      offset: firstOffset + BigInt(n),
      timestamp,
      bytes: placeholderSliceBytes(bytes, records, n, 1),
    });
  }
}

/** Total size of `count` placeholders from index `first`, when `records` of them share `bytes`. */
export function placeholderSliceBytes(
  bytes: number,
  records: number,
  first: number,
  count: number,
): number {
  return (
    Math.floor(bytes / records) * count + Math.min(count, Math.max(0, (bytes % records) - first))
  );
}

function* paddingChunks(blanks: number, zeros: number): Generator<Uint8Array> {
  const piece = Buffer.alloc(Math.min(blanks, PIECE_BYTES), BLANK);
  for (let leftBytes = blanks; leftBytes > 0; leftBytes -= PIECE_BYTES) {
    yield leftBytes < PIECE_BYTES ? piece.subarray(0, leftBytes) : piece;
  }
  if (zeros > 0) yield Buffer.alloc(zeros);
}

/**
 * Whether a frame is a placeholder. A placeholder never takes precedence over another version of
 * the record. A 39-byte placeholder has no marker and is treated as an ordinary record.
 * @param bytes must contain the frame's first 61 bytes at `at`, or all of a shorter frame.
 */
export function isPlaceholderFrame(bytes: Uint8Array, at = 0): boolean {
  const payloadAt = at + FRAME_HEADER_BYTES;
  const keyLengthAt = payloadAt + KEY_LENGTH_AT;
  if (readU32(bytes, keyLengthAt) !== 0 || bytes[keyLengthAt - 1] !== 0) return false;
  const frameBytes = FRAME_HEADER_BYTES + readU32(bytes, at + 2);
  const valueLength = readU32(bytes, keyLengthAt + 4);
  if (frameBytes < WITH_HEADER_BYTES) {
    const isBlank = (byte: number): boolean => byte === BLANK;
    const value = bytes.subarray(keyLengthAt + 8, keyLengthAt + 8 + valueLength);
    return valueLength > 0 && valueLength === frameBytes - MIN_FRAME_BYTES && value.every(isBlank);
  }
  const nameAt = at + MIN_FRAME_BYTES + 4;
  if (valueLength !== 0 || readU32(bytes, nameAt - 8) !== 1) return false;
  const nameBytes = Math.min(PLACEHOLDER_HEADER.length, frameBytes - WITH_HEADER_BYTES);
  if (readU32(bytes, nameAt - 4) !== nameBytes) return false;
  for (let n = 0; n < nameBytes; n++) {
    if (bytes[nameAt + n] !== PLACEHOLDER_HEADER.charCodeAt(n)) return false;
  }
  return readU32(bytes, nameAt + nameBytes) === frameBytes - WITH_HEADER_BYTES - nameBytes;
}
