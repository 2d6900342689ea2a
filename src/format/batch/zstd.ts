import * as zlib from 'node:zlib';
import { Decompress } from 'fzstd';

const MAGIC = 0xfd2fb528;
/** The low four bits of a skippable frame's magic can have any value. */
const SKIPPABLE_MAGIC = 0x184d2a50;
const BLOCK_BYTES = 128 * 1024;
const SINGLE_SEGMENT = 0x20;
const RLE_BLOCK = 1;

/** Available since Node 22.15. */
const native = (
  zlib as { zstdDecompressSync?: (bytes: Uint8Array, options: zlib.ZlibOptions) => Buffer }
).zstdDecompressSync;

/**
 * Returns `null` unless the payload is valid zstd that decompresses to exactly `bytes` bytes. Never
 * retains more output than that.
 */
export function inflate(payload: Buffer, bytes: number): Buffer | null {
  const pieces: Uint8Array[] = [];
  let leftBytes = bytes;
  const take = (piece: Uint8Array): void => {
    leftBytes -= piece.length;
    if (leftBytes < 0) throw new RangeError('zstd output exceeds the declared size');
    pieces.push(piece);
  };
  try {
    for (const frame of boundedFrames(payload, bytes)) {
      if (native) take(native(frame, { maxOutputLength: leftBytes + 1 }));
      else new Decompress(take).push(frame, true);
    }
  } catch {
    // Invalid input makes either decoder throw, as does reading past the end of the payload.
    return null;
  }
  return leftBytes === 0 ? Buffer.concat(pieces) : null;
}

/**
 * Splits a payload into zstd frames and omits skippable frames. A decoder allocates whatever window
 * a frame declares, so the window is capped at the capacity of the frame's blocks and at
 * `maxBytes`. No back-reference can reach further.
 * @throws RangeError if a frame is malformed.
 */
function* boundedFrames(payload: Buffer, maxBytes: number): Generator<Buffer> {
  for (let start = 0, at = 0; start < payload.length; start = at) {
    const magic = payload.readUInt32LE(at);
    if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) {
      at += 8 + payload.readUInt32LE(at + 4);
      if (at > payload.length) throw new RangeError('truncated skippable frame');
      continue;
    }
    if (magic !== MAGIC) throw new RangeError('not a zstd frame');
    const flags = payload.readUInt8(at + 4);
    const isSingle = (flags & SINGLE_SEGMENT) !== 0;
    const sizeBytes = flags >> 6 === 0 ? Number(isSingle) : 1 << (flags >> 6);
    const dictionaryBytes = (1 << (flags & 3)) >> 1;
    at += (isSingle ? 5 : 6) + dictionaryBytes + sizeBytes;
    const declaredSize =
      payload.subarray(at - sizeBytes, at).reduceRight((size, byte) => size * 256 + byte, 0) +
      (sizeBytes === 2 ? 256 : 0);
    // The server requires this of the first frame.
    if (start === 0 && sizeBytes > 0 && declaredSize !== maxBytes)
      throw new RangeError('the first zstd frame declares another size than the batch');
    let capacity = 0;
    for (let header = 0; (header & 1) === 0; capacity += BLOCK_BYTES) {
      header = payload.readUIntLE(at, 3);
      at += 3 + (((header >> 1) & 3) === RLE_BLOCK ? 1 : header >> 3);
    }
    // If this bit is set, a four-byte checksum follows.
    at += flags & 4;
    const bound = Math.min(capacity, maxBytes);
    if (declaredSize > bound || at > payload.length)
      throw new RangeError('zstd frame size is out of bounds');
    const frame = payload.subarray(start, at);
    const window = Math.ceil(Math.log2(Math.max(bound, BLOCK_BYTES)) - 10) << 3;
    yield isSingle || frame.readUInt8(5) <= window ? frame : Buffer.from(frame).fill(window, 5, 6);
  }
}

/** Wraps bytes in uncompressed zstd blocks. */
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
