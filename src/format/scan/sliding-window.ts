import type { ByteSource } from './byte-source.js';

/** Largest frame to buffer in full. Equals the server's default maximum batch size. */
const MAX_BUFFERED_BYTES = 16 * 1024 * 1024;

/** Reads a file forwards through one buffer. Buffered bytes are not read from the source again. */
export class SlidingWindow implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  readonly #memory: Buffer;
  #start = 0;
  #end = 0;
  /** The most recently requested range that was too large for the window. */
  #large: { readonly position: number; readonly bytes: Buffer } | null = null;

  constructor(source: ByteSource, memory: Uint8Array) {
    this.size = source.size;
    this.#source = source;
    this.#memory = Buffer.from(memory.buffer, memory.byteOffset, memory.length);
  }

  /** Moves the window to `position`, fills it and returns the number of bytes available. */
  slideTo(position: number): number {
    const keptBytes = this.#bytesFrom(position);
    const length = Math.min(this.size - position, this.#memory.length);
    if (keptBytes > 0) this.#memory.copyWithin(0, position - this.#start, this.#end - this.#start);
    this.#start = position;
    this.#end = position + keptBytes;
    if (keptBytes < length)
      this.#source.readInto(this.#memory.subarray(keptBytes, length), this.#end);
    this.#end = position + length;
    return length;
  }

  /** Reads without moving the window. */
  readInto(target: Uint8Array, position: number): void {
    const keptBytes = Math.min(target.length, this.#bytesFrom(position));
    const at = position - this.#start;
    // Not `Buffer.copy`: in optimized code, that call can abort Node 26 ("Lazy deopt after a fast API call").
    if (keptBytes > 0) target.set(this.#memory.subarray(at, at + keptBytes));
    if (keptBytes < target.length)
      this.#source.readInto(target.subarray(keptBytes), position + keptBytes);
  }

  /**
   * Returns the buffered bytes from `position`: at least `length` bytes, if they fit the window.
   */
  from(position: number, length: number): Buffer {
    if (this.#bytesFrom(position) < length) this.slideTo(position);
    return this.#memory.subarray(position - this.#start, this.#end - this.#start);
  }

  /** Returns a range of the file. The buffer is valid until the next call. */
  bytes(position: number, length: number): Buffer {
    if (length <= this.#memory.length) return this.from(position, length).subarray(0, length);
    const last = this.#large;
    if (last?.position === position && last.bytes.length === length) return last.bytes;
    const canReuse = last !== null && last.bytes.buffer.byteLength >= length;
    const bytes = Buffer.from(canReuse ? last.bytes.buffer : new ArrayBuffer(length), 0, length);
    this.#large = null;
    this.readInto(bytes, position);
    this.#large = { position, bytes };
    return bytes;
  }

  /**
   * Yields a range of any length in bounded memory. A range that fits in one chunk stays cached.
   */
  *pieces(position: number, length: number): Generator<Buffer, void> {
    const pieceBytes = length <= MAX_BUFFERED_BYTES ? length : this.#memory.length;
    for (let at = 0; at < length; at += pieceBytes) {
      yield this.bytes(position + at, Math.min(pieceBytes, length - at));
    }
  }

  #bytesFrom(position: number): number {
    return position < this.#start ? 0 : Math.max(0, this.#end - position);
  }
}
