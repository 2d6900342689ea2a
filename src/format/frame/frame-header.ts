import { readBytes, readInChunks, type ByteSource } from '../scan/byte-source.js';
import { crc32 } from './crc32.js';
import { MAGIC, FRAME_HEADER_BYTES, MIN_PAYLOAD_BYTES, MIN_FRAME_BYTES } from './frame.js';

/** Bytes past the end read as zero, so a truncated field yields its lowest possible value. */
const PAST_END = 0;

/** Reads a big-endian u16. */
export function readU16(bytes: Uint8Array, at: number): number {
  return ((bytes[at] ?? PAST_END) << 8) | (bytes[at + 1] ?? PAST_END);
}

export function readU32(bytes: Uint8Array, at: number): number {
  return readU16(bytes, at) * 0x10000 + readU16(bytes, at + 2);
}

export function readU64(bytes: Uint8Array, at: number): bigint {
  return (BigInt(readU32(bytes, at)) << 32n) | BigInt(readU32(bytes, at + 4));
}

export function startsWithMagic(bytes: Uint8Array, at = 0): boolean {
  return readU16(bytes, at) === MAGIC;
}

/**
 * Classification of the bytes at a frame boundary, without reading the payload.
 *
 * - `frame`: a valid magic, a length of at least 29, and a payload that fits in the file
 * - `incomplete`: the file ends inside the header or payload
 * - `zeros`: two leading zeros; blank if the rest of the file is zero, otherwise `bad_magic`
 * - `bad_magic`: anything else
 */
export type FrameStartKind = 'frame' | 'incomplete' | 'zeros' | 'bad_magic';

/**
 * Classifies the bytes at a frame boundary. The checks must run in the same order as in the Malachi
 * server.
 * @param head the next 10 bytes, or fewer at the end of the file.
 * @param remaining bytes from the boundary to the end of the file.
 */
export function classifyFrameStart(head: Uint8Array, remaining: number): FrameStartKind {
  if (remaining >= FRAME_HEADER_BYTES && startsWithMagic(head)) {
    const length = readU32(head, 2);
    if (remaining - FRAME_HEADER_BYTES < length) return 'incomplete';
    return length >= MIN_PAYLOAD_BYTES ? 'frame' : 'bad_magic';
  }
  if (remaining >= 2 && head[0] === 0 && head[1] === 0) return 'zeros';
  return remaining < FRAME_HEADER_BYTES ? 'incomplete' : 'bad_magic';
}

/** Since Malachi 0.26, one leading zero is enough for `zeros` if less than a header remains. */
export function classifyNewerFrameStart(head: Uint8Array, remaining: number): FrameStartKind {
  return remaining < FRAME_HEADER_BYTES && head[0] === 0
    ? 'zeros'
    : classifyFrameStart(head, remaining);
}

/** The header and offset of a frame that fits in its file. The checksum has not been verified. */
export interface FrameHead {
  readonly position: number;
  readonly end: number;
  readonly checksum: number;
  readonly offset: bigint;
}

/** Returns `null` unless a frame starts at `position` and ends within the first `size` bytes. */
export function readFrameHead(
  source: ByteSource,
  position: number,
  size = source.size,
): FrameHead | null {
  if (position + MIN_FRAME_BYTES > size) return null;
  const front = readBytes(source, position, FRAME_HEADER_BYTES + 8);
  if (classifyFrameStart(front, size - position) !== 'frame') return null;
  const end = position + FRAME_HEADER_BYTES + readU32(front, 2);
  return { position, end, checksum: readU32(front, 6), offset: readU64(front, FRAME_HEADER_BYTES) };
}

/** Reads a frame's offset field without validating the frame. */
export function offsetAt(source: ByteSource, position: number): bigint {
  return readU64(readBytes(source, position + FRAME_HEADER_BYTES, 8), 0);
}

export function frameChecksumMatches(source: ByteSource, head: Omit<FrameHead, 'offset'>): boolean {
  let checksum = 0;
  for (const piece of readInChunks(source, head.position + FRAME_HEADER_BYTES, head.end))
    checksum = crc32(piece, checksum);
  return checksum === head.checksum;
}
