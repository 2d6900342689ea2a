import { readBytes, readPieces, type ByteSource } from '../scan/byte-source.js';
import { crc32 } from './crc32.js';
import { MAGIC, FRAME_HEADER_BYTES, MIN_PAYLOAD_BYTES, MIN_FRAME_BYTES } from './frame.js';

/** What a byte past the end reads as: of a field that is not all there, that gives the least which it can be. */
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
 * What the front of the rest of a file says, before any payload byte is looked at.
 *
 * - `frame`: a magic, a length of 29 or more, and the whole payload is there
 * - `incomplete`: the file ends inside this frame, or is too short for a header
 * - `zeros`: two zero bytes in front; blank if zeros reach the end, else `bad_magic`
 * - `bad_magic`: anything else
 */
export type FrontKind = 'frame' | 'incomplete' | 'zeros' | 'bad_magic';

/**
 * Judges the front of the rest of a file; the order of the questions is the system's and matters.
 *
 * @param head the next bytes: 10, or all that are left if fewer.
 * @param remaining bytes from here to the end of the file.
 */
export function judgeFront(head: Uint8Array, remaining: number): FrontKind {
  if (remaining >= FRAME_HEADER_BYTES && startsWithMagic(head)) {
    const length = readU32(head, 2);
    if (remaining - FRAME_HEADER_BYTES < length) return 'incomplete';
    return length >= MIN_PAYLOAD_BYTES ? 'frame' : 'bad_magic';
  }
  if (remaining >= 2 && head[0] === 0 && head[1] === 0) return 'zeros';
  return remaining < FRAME_HEADER_BYTES ? 'incomplete' : 'bad_magic';
}

/** The same as nodes since 0.26 judge it: a zero in front of less than a header is one of blank room. */
export function judgeNewerFront(head: Uint8Array, remaining: number): FrontKind {
  return remaining < FRAME_HEADER_BYTES && head[0] === 0 ? 'zeros' : judgeFront(head, remaining);
}

/** The front of a frame that lies in its file as a whole. Its checksum may not hold. */
export interface FrameHead {
  readonly position: number;
  readonly end: number;
  readonly checksum: number;
  readonly offset: bigint;
}

/** The head of the frame at a position; `null` if none stands there that ends within `size` bytes. */
export function readFrameHead(
  source: ByteSource,
  position: number,
  size = source.size,
): FrameHead | null {
  if (position + MIN_FRAME_BYTES > size) return null;
  const front = readBytes(source, position, FRAME_HEADER_BYTES + 8);
  if (judgeFront(front, size - position) !== 'frame') return null;
  const end = position + FRAME_HEADER_BYTES + readU32(front, 2);
  return { position, end, checksum: readU32(front, 6), offset: readU64(front, FRAME_HEADER_BYTES) };
}

/** The offset that the frame at a position carries, whatever else is wrong with it. */
export function offsetAt(source: ByteSource, position: number): bigint {
  return readU64(readBytes(source, position + FRAME_HEADER_BYTES, 8), 0);
}

export function checksumHolds(source: ByteSource, head: Omit<FrameHead, 'offset'>): boolean {
  let checksum = 0;
  for (const piece of readPieces(source, head.position + FRAME_HEADER_BYTES, head.end))
    checksum = crc32(piece, checksum);
  return checksum === head.checksum;
}
