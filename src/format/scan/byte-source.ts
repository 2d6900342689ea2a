import { rejectString } from '../../basics/realms.js';

/**
 * Random access to a file's bytes. Lets pure code read files without depending on the disk layer.
 */
export interface ByteSource {
  /** Size in bytes, fixed at opening. */
  readonly size: number;
  /**
   * Fills `target` with the bytes at `position`. The range must be within `size`.
   * @throws StorageError on an I/O error, or `ECHANGED` if the file has shrunk below `size`.
   */
  readInto(target: Uint8Array, position: number): void;
}

/** A source over bytes in memory. */
export function memorySource(bytes: Uint8Array): ByteSource {
  rejectString('a source', bytes);
  return {
    size: bytes.length,
    readInto: (target, position) => {
      target.set(bytes.subarray(position, position + target.length));
    },
  };
}

/** Reads `length` bytes into a fresh array. */
export function readBytes(source: ByteSource, position: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  source.readInto(bytes, position);
  return bytes;
}

const zeros = Buffer.alloc(65536);

/** Returns true for an empty array too. */
export function isAllZero(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at += zeros.length) {
    const chunk = bytes.subarray(at, at + zeros.length);
    if (!zeros.subarray(0, chunk.length).equals(chunk)) return false;
  }
  return true;
}

/** Limits a source to its first `bytes` bytes. */
export function prefixSource(source: ByteSource, bytes: number): ByteSource {
  return {
    size: Math.min(bytes, source.size),
    readInto: (target, position) => source.readInto(target, position),
  };
}

/** The bytes of a source from `start` up to `end`, which must both be within it. */
export function sliceSource(source: ByteSource, start: number, end: number): ByteSource {
  return {
    size: end - start,
    readInto: (target, position) => source.readInto(target, start + position),
  };
}

/** Concatenates sources, and pads them with zeros to `size`. */
export function joinedSource(parts: readonly ByteSource[], size: number): ByteSource {
  const readInto = (target: Uint8Array, position: number): void => {
    target.fill(0);
    let start = 0;
    for (const part of parts) {
      const from = Math.max(start, position);
      const to = Math.min(start + part.size, position + target.length);
      if (from < to) part.readInto(target.subarray(from - position, to - position), from - start);
      start += part.size;
    }
  };
  return { size, readInto };
}

const CHUNK_BYTES = 1024 * 1024;

/** Reads a range in bounded chunks. Each chunk overwrites the previous one. */
export function* readInChunks(source: ByteSource, from: number, to: number): Generator<Uint8Array> {
  const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, Math.max(0, to - from)));
  for (let at = from; at < to; at += buffer.length) {
    const chunk = buffer.subarray(0, Math.min(buffer.length, to - at));
    source.readInto(chunk, at);
    yield chunk;
  }
}
