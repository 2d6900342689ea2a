import { KeyedHash } from '../../format/digest/keyed-hash.js';
import { DIGEST_BLOCK_BYTES } from '../../policy/segment/frame-runs/file-diff.js';

/** Hashes each complete block of a file while the file is scanned. */
export class BlockDigests {
  readonly digests: string[] = [];
  readonly #key: string;
  #hash: KeyedHash;
  #filled = 0;

  constructor(key: string) {
    this.#key = key;
    this.#hash = new KeyedHash(key);
  }

  /** @param bytes the next bytes of the file. */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const piece = bytes.subarray(at, at + DIGEST_BLOCK_BYTES - this.#filled);
      this.#hash.update(piece);
      at += piece.length;
      this.#filled = (this.#filled + piece.length) % DIGEST_BLOCK_BYTES;
      if (this.#filled > 0) continue;
      this.digests.push(this.#hash.digest());
      this.#hash = new KeyedHash(this.#key);
    }
  }
}
