import * as zlib from 'node:zlib';
import { Decompress } from 'fzstd';

const MAGIC = 0xfd2fb528;
const BLOCK_BYTES = 128 * 1024;
const SINGLE_SEGMENT = 0x20;
const RLE_BLOCK = 1;

/** Node has it from 22.15 on. */
const native = (
  zlib as { zstdDecompressSync?: (bytes: Uint8Array, options: zlib.ZlibOptions) => Buffer }
).zstdDecompressSync;

/** @returns `null` unless the payload is zstd, and inflates to exactly so many bytes: no more are ever kept. */
export function inflate(payload: Buffer, bytes: number): Buffer | null {
  const pieces: Uint8Array[] = [];
  let leftBytes = bytes;
  const take = (piece: Uint8Array): void => {
    leftBytes -= piece.length;
    if (leftBytes < 0) throw new RangeError('it inflates to more than it says');
    pieces.push(piece);
  };
  try {
    for (const frame of boundedFrames(payload, bytes)) {
      if (native) take(native(frame, { maxOutputLength: leftBytes + 1 }));
      else new Decompress(take).push(frame, true);
    }
  } catch {
    // Both decoders, and reads past the payload's end, tell of bad bytes by throwing.
    return null;
  }
  return leftBytes === 0 ? Buffer.concat(pieces) : null;
}

/**
 * The zstd frames of a payload. A decoder takes the memory for whatever window a frame claims, so each is held to what its
 * blocks can hold, and to `mostBytes`: no match reaches further back than that.
 *
 * @throws RangeError for what is no such frame.
 */
function* boundedFrames(payload: Buffer, mostBytes: number): Generator<Buffer> {
  for (let start = 0, at = 0; start < payload.length; start = at) {
    if (payload.readUInt32LE(at) !== MAGIC) throw new RangeError('no zstd frame');
    const flags = payload.readUInt8(at + 4);
    const isSingle = (flags & SINGLE_SEGMENT) !== 0;
    const sizeBytes = flags >> 6 === 0 ? Number(isSingle) : 1 << (flags >> 6);
    const dictionaryBytes = (1 << (flags & 3)) >> 1;
    at += (isSingle ? 5 : 6) + dictionaryBytes + sizeBytes;
    const claim = payload
      .subarray(at - sizeBytes, at)
      .reduceRight((size, byte) => size * 256 + byte, 0);
    let room = 0;
    for (let header = 0; (header & 1) === 0; room += BLOCK_BYTES) {
      header = payload.readUIntLE(at, 3);
      at += 3 + (((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3);
    }
    // Four bytes of a checksum, if this bit is set.
    at += flags & 4;
    const bound = Math.min(room, mostBytes);
    if (claim > bound || at > payload.length) throw new RangeError('it claims too much');
    const frame = payload.subarray(start, at);
    const window = Math.ceil(Math.log2(Math.max(bound, BLOCK_BYTES)) - 10) << 3;
    yield isSingle || frame.readUInt8(5) <= window ? frame : Buffer.from(frame).fill(window, 5, 6);
  }
}

/** Bytes as a zstd frame of raw blocks: the same on every host, whichever compressor it has. */
export function asZstdFrame(bytes: Buffer): Buffer {
  const head = Buffer.alloc(9);
  head.writeUInt32LE(MAGIC);
  head.writeUInt8(0x80 | SINGLE_SEGMENT, 4);
  head.writeUInt32LE(bytes.length, 5);
  const parts: Buffer[] = [head];
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = bytes.subarray(at, at + BLOCK_BYTES);
    const header = Buffer.alloc(3);
    header.writeUIntLE((block.length << 3) | Number(at + BLOCK_BYTES >= bytes.length), 0, 3);
    parts.push(header, block);
  }
  return Buffer.concat(parts);
}
