import { createHash } from 'node:crypto';
import { digestOf, hashZeros } from '../engine/quarantine/file-pieces.js';
import { isAllZero } from '../format/scan/byte-source.js';
import { BLOCK_BYTES } from '../policy/advice/plan/plan.js';

const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** The digest of a full block of zeros. Preallocated tails consist of such blocks. */
export const BLANK_BLOCK = digestOf(ZEROS);

/** The digest of a block of zeros. The last block of a file can be short. */
export function blankDigest(bytes: number): string {
  return bytes === BLOCK_BYTES ? BLANK_BLOCK : digestOf(ZEROS.subarray(0, bytes));
}

const MAX_CACHED_DIGESTS = 4096;
/**
 * The digests of files that end in zeros. A key is the digest of the bytes before the zeros and the
 * number of zeros. It determines the contents, so an entry cannot become stale.
 */
const paddedDigests = new Map<string, string>();

/** The SHA-256 of a file and of its blocks. The blank tail of identical files is hashed only once. */
export class FileHash {
  /** `null` unless requested. */
  readonly blocks: string[] | null;
  readonly #hash = createHash('sha256');
  #pendingZeros = 0;

  constructor(withBlocks: boolean) {
    this.blocks = withBlocks ? [] : null;
  }

  addBlock(block: Uint8Array): void {
    if (isAllZero(block)) {
      this.#pendingZeros += block.length;
      this.blocks?.push(blankDigest(block.length));
      return;
    }
    hashZeros(this.#hash, this.#pendingZeros);
    this.#pendingZeros = 0;
    this.#hash.update(block);
    this.blocks?.push(digestOf(block));
  }

  /** Call it once, after the last block. */
  digest(): string {
    if (this.#pendingZeros === 0) return this.#hash.digest('hex');
    const key = `${this.#hash.copy().digest('hex')} ${this.#pendingZeros}`;
    const cached = paddedDigests.get(key);
    if (cached !== undefined) return cached;
    hashZeros(this.#hash, this.#pendingZeros);
    const digest = this.#hash.digest('hex');
    if (paddedDigests.size === MAX_CACHED_DIGESTS) paddedDigests.clear();
    paddedDigests.set(key, digest);
    return digest;
  }
}
