import { zstdDecompressSync } from 'node:zlib';
import { itemAt } from '../../basics/lists.js';
import { libzstdCompress, libzstdDecompress } from './libzstd.js';

export const ZSTD_MAGIC = 0xfd2fb528;
const BLOCK_BYTES = 128 * 1024;
export const SINGLE_SEGMENT = 0x20;
export const RLE_BLOCK = 1;

/**
 * Returns one zstd frame that declares its size. Uses the pinned libzstd instead of Node's,
 * so that every host writes the same bytes. Without WebAssembly the frame is not compressed.
 */
export function compress(bytes: Buffer): Buffer {
  const frame = libzstdCompress(bytes);
  return typeof frame === 'string' ? asZstdFrame(bytes) : frame;
}

/**
 * Returns `null` unless the payload is valid zstd that decompresses to exactly `bytes` bytes. Never
 * retains more output than that.
 */
export function inflate(payload: Buffer, bytes: number): Buffer | null {
  const frames = unlessInvalid(() => [...boundedFrames(payload, bytes)]);
  if (!frames) return null;
  const pieces: Buffer[] = [];
  let leftBytes = bytes;
  for (const { frame, capacity } of frames) {
    const piece = decodeFrame(frame, Math.min(capacity, leftBytes));
    if (!piece) return null;
    pieces.push(piece);
    leftBytes -= piece.length;
  }
  if (leftBytes !== 0) return null;
  return pieces.length === 1 ? itemAt(pieces, 0) : Buffer.concat(pieces);
}

/**
 * Both decoders are libzstd, which nodes use. Node's build decodes faster than the bundled one, but it
 * creates a stream for each call, which costs more than decoding a small frame.
 *
 * Node's decoder also doubles the peak memory of a scan of small batches, so it gets only the frames
 * of more than 128 KiB, unless WebAssembly is unavailable. bench/batches.mjs has the rates of both decoders.
 */
function decodeFrame(frame: Buffer, maxBytes: number): Buffer | null {
  if (maxBytes <= BLOCK_BYTES) {
    const result = libzstdDecompress(frame, maxBytes);
    if (result !== 'unavailable') return result === 'failed' ? null : result;
  }
  return unlessInvalid(() => zstdDecompressSync(frame, { maxOutputLength: maxBytes + 1 }));
}

/** Invalid input makes the decoders throw, as does reading past the end of the payload. */
function unlessInvalid<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch {
    // A payload that cannot be decompressed is corruption, which is a result and not an error.
    return null;
  }
}

/** The low four bits of a skippable frame's magic can have any value. */
export function isSkippableFrame(magic: number): boolean {
  return magic >>> 4 === 0x184d2a5;
}

interface BoundedFrame {
  readonly frame: Buffer;
  /** The most that the frame's blocks can decompress to. */
  readonly capacity: number;
}

/**
 * Splits a payload into zstd frames and omits skippable frames. A decoder allocates whatever window
 * a frame declares, so the window is capped at the capacity of the frame's blocks and at
 * `maxBytes`. No back-reference can reach further.
 * @throws RangeError if a frame is malformed.
 */
function* boundedFrames(payload: Buffer, maxBytes: number): Generator<BoundedFrame> {
  for (let start = 0, at = 0; start < payload.length; start = at) {
    const magic = payload.readUInt32LE(at);
    if (isSkippableFrame(magic)) {
      at += 8 + payload.readUInt32LE(at + 4);
      if (at > payload.length) throw new RangeError('truncated skippable frame');
      continue;
    }
    if (magic !== ZSTD_MAGIC) throw new RangeError('not a zstd frame');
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
    const fits = isSingle || frame.readUInt8(5) <= window;
    yield { frame: fits ? frame : Buffer.from(frame).fill(window, 5, 6), capacity };
  }
}

/** Wraps bytes in uncompressed zstd blocks. */
export function asZstdFrame(bytes: Buffer): Buffer {
  const head = Buffer.alloc(9);
  head.writeUInt32LE(ZSTD_MAGIC);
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
