import { StorageError } from '../../errors.js';
import type { ByteSource } from './byte-source.js';

/** The system reads no less than a page at a time. */
const BLOCK_BYTES = 4096;
/** Stands in for bytes that cannot be read: zeros would read as space that was never written. */
const FILLER = 0xa5;

/**
 * Reads around what cannot be read: a block that the system fails on costs no more than the records in it. Such
 * blocks are asked for once.
 */
export class TolerantSource implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  readonly #bad = new Set<number>();
  #firstError: StorageError | null = null;

  constructor(source: ByteSource) {
    this.size = source.size;
    this.#source = source;
  }

  /** What the system said of the first of them. */
  get firstError(): StorageError | null {
    return this.#firstError;
  }

  /** Whether any of these bytes could not be read. */
  hasHole(position: number, bytes: number): boolean {
    if (this.#bad.size === 0) return false;
    const [first, last] = [blockAt(position), blockAt(position + bytes - 1)];
    return [...this.#bad].some((block) => block >= first && block <= last);
  }

  readInto(target: Uint8Array, position: number): void {
    if (this.#bad.size > 0 && this.#touchesBad(target, position)) {
      this.#readInHalves(target, position);
      return;
    }
    try {
      this.#source.readInto(target, position);
    } catch (error) {
      if (!(error instanceof StorageError) || error.code === 'ECHANGED') throw error;
      this.#firstError ??= error;
      this.#readInHalves(target, position);
    }
  }

  #touchesBad(target: Uint8Array, position: number): boolean {
    const last = blockAt(position + target.length - 1);
    for (let block = blockAt(position); block <= last; block++) {
      if (this.#bad.has(block)) return true;
    }
    return false;
  }

  /** Splits at a block's start, down to a single block, which is then given up. */
  #readInHalves(target: Uint8Array, position: number): void {
    const first = blockAt(position);
    const blocks = blockAt(position + target.length - 1) - first + 1;
    if (blocks === 1) {
      this.#bad.add(first);
      target.fill(FILLER);
      return;
    }
    const half = (first + (blocks >>> 1)) * BLOCK_BYTES - position;
    this.readInto(target.subarray(0, half), position);
    this.readInto(target.subarray(half), position + half);
  }
}

function blockAt(position: number): number {
  return Math.floor(position / BLOCK_BYTES);
}
