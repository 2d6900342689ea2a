import { createHash, type Hash } from 'node:crypto';
import { KeyedHash } from './keyed-hash.js';

const BLOCK_BYTES = 128 * 1024;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

/**
 * A fast replacement for MD5 within one comparison. OpenSSL cannot copy the state of a `KeyedHash`,
 * so this class hashes blocks of a fixed size and combines their digests with SHA-256. The result
 * does not depend on how the input is split into updates.
 */
export class KeyedBlockHash {
  readonly #key: string;
  readonly #blocks: Hash;
  /** The start of the current block. Copies share these buffers, so they must not change. */
  #pending: Uint8Array[] = [];
  #pendingBytes = 0;

  constructor(key: string, blocks = createHash('sha256')) {
    this.#key = key;
    this.#blocks = blocks;
  }

  update(bytes: Uint8Array): void {
    let at = 0;
    while (this.#pendingBytes + bytes.length - at >= BLOCK_BYTES) {
      const end = at + BLOCK_BYTES - this.#pendingBytes;
      this.#pending.push(bytes.subarray(at, end));
      this.#endBlock();
      at = end;
    }
    // The caller reuses its buffer.
    this.#pending.push(Buffer.from(bytes.subarray(at)));
    this.#pendingBytes += bytes.length - at;
  }

  /** Equivalent to an update with `count` zeros, but hashes only one of their full blocks. */
  addZeros(count: number): void {
    const headBytes = Math.min(count, BLOCK_BYTES - this.#pendingBytes);
    this.update(ZEROS.subarray(0, headBytes));
    let restBytes = count - headBytes;
    let blankDigest: string | undefined;
    for (; restBytes >= BLOCK_BYTES; restBytes -= BLOCK_BYTES) {
      blankDigest ??= new KeyedHash(this.#key).update(ZEROS).digest();
      this.#blocks.update(blankDigest);
    }
    this.update(ZEROS.subarray(0, restBytes));
  }

  /** Returns an independent digest with the same state. */
  copy(): KeyedBlockHash {
    const copy = new KeyedBlockHash(this.#key, this.#blocks.copy());
    copy.#pending = [...this.#pending];
    copy.#pendingBytes = this.#pendingBytes;
    return copy;
  }

  /** Finalizes the digest and returns 32 hexadecimal digits. */
  digest(): string {
    this.#endBlock();
    return this.#blocks.digest('hex').slice(0, 32);
  }

  #endBlock(): void {
    const block = new KeyedHash(this.#key);
    for (const bytes of this.#pending) block.update(bytes);
    this.#blocks.update(block.digest());
    this.#pending = [];
    this.#pendingBytes = 0;
  }
}
