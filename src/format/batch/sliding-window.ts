import { crc32 } from '../frame/crc32.js';
import type { ByteSource } from '../scan/byte-source.js';
import { readBytes } from '../scan/byte-source.js';
import { BATCH_HEADER_BYTES } from './batch-head.js';
import type { BatchHead } from './batch-head.js';

/** Reads a file forwards through one piece of memory, each byte once. */
export class SlidingWindow {
  readonly #source: ByteSource;
  readonly #memory: Buffer;
  #start = 0;
  #end = 0;

  constructor(source: ByteSource, memory: Uint8Array) {
    this.#source = source;
    this.#memory = Buffer.from(memory.buffer, memory.byteOffset, memory.length);
  }

  /** Bytes of the file, which hold until the next call. */
  bytes(position: number, length: number): Buffer {
    if (length > this.#memory.length)
      return Buffer.from(readBytes(this.#source, position, length).buffer);
    return this.from(position, length).subarray(0, length);
  }

  /** All that is in memory from a position on, and so many bytes at least. */
  from(position: number, length: number): Buffer {
    if (position < this.#start || position + length > this.#end) this.#slide(position);
    return this.#memory.subarray(position - this.#start, this.#end - this.#start);
  }

  /** It takes no more memory, whatever size the batch claims. */
  checksumHolds(position: number, head: BatchHead): boolean {
    let checksum = 0;
    for (let at = 0; at < head.bytes; at += this.#memory.length) {
      const piece = this.bytes(position + at, Math.min(this.#memory.length, head.bytes - at));
      checksum = crc32(at === 0 ? piece.subarray(BATCH_HEADER_BYTES) : piece, checksum);
    }
    return checksum === head.checksum;
  }

  #slide(position: number): void {
    const keptBytes = position < this.#start ? 0 : Math.max(0, this.#end - position);
    if (keptBytes > 0) this.#memory.copyWithin(0, position - this.#start, this.#end - this.#start);
    this.#start = position;
    this.#end = Math.min(this.#source.size, position + this.#memory.length);
    this.#source.readInto(
      this.#memory.subarray(keptBytes, this.#end - position),
      position + keptBytes,
    );
  }
}
