import type { ByteSource } from './byte-source.js';

/** An in-memory range of a file, addressed by file position and readable without copying. */
export class LoadedBytes implements ByteSource {
  /** File position of the first byte. `size` is the position after the last byte. */
  readonly start: number;
  readonly size: number;
  readonly #bytes: Buffer;
  readonly #view: DataView;

  constructor(bytes: Uint8Array, start: number) {
    const { buffer, byteOffset, length } = bytes;
    this.start = start;
    this.size = start + length;
    this.#bytes = Buffer.from(buffer, byteOffset, length);
    this.#view = new DataView(buffer, byteOffset, length);
  }

  readInto(target: Uint8Array, position: number): void {
    target.set(this.slice(position, target.length));
  }

  slice(position: number, length: number): Buffer {
    return this.#bytes.subarray(position - this.start, position - this.start + length);
  }

  text(encoding: BufferEncoding, position: number, length: number): string {
    const at = position - this.start;
    return this.#bytes.toString(encoding, at, at + length);
  }

  u8(position: number): number {
    return this.#view.getUint8(position - this.start);
  }

  u32(position: number): number {
    return this.#view.getUint32(position - this.start);
  }

  u64(position: number): bigint {
    return this.#view.getBigUint64(position - this.start);
  }
}

/** Reads a range into memory, unless the source is already in memory. */
export function loadBytes(source: ByteSource, position: number, length: number): LoadedBytes {
  if (source instanceof LoadedBytes) return source;
  const bytes = new Uint8Array(length);
  source.readInto(bytes, position);
  return new LoadedBytes(bytes, position);
}
