import { isMediaError, type StorageError } from '../../errors.js';
import type { ByteSource } from './byte-source.js';

/** The operating system reads at least one page at a time. */
const BLOCK_BYTES = 4096;
/** Replaces unreadable bytes. Zeros would be mistaken for unwritten space. */
export const FILLER = 0xa5;

/** A byte range that could not be read. */
export interface Hole {
  readonly position: number;
  readonly bytes: number;
}

/**
 * Substitutes filler for bad sectors, so that they read as corruption and cost only the records in
 * them. A block that fails twice is not read again. Errors other than media errors are thrown.
 */
export class TolerantSource implements ByteSource {
  readonly size: number;
  readonly #source: ByteSource;
  readonly #bad = new Set<number>();
  #firstError: StorageError | null = null;
  readonly #findsHoles: boolean;

  /**
   * @param knownHoles repeats an earlier read: exactly these ranges are skipped, and any read error
   *   is thrown.
   */
  constructor(source: ByteSource, knownHoles: readonly Hole[] | null = null) {
    this.size = source.size;
    this.#source = source;
    this.#findsHoles = knownHoles === null;
    for (const { position, bytes } of knownHoles ?? []) {
      const end = Math.min(position + bytes, this.size);
      for (let at = position; at < end; at += BLOCK_BYTES) this.#bad.add(blockAt(at));
    }
  }

  /** The error from the first unreadable block. */
  get firstError(): StorageError | null {
    return this.#firstError;
  }

  /** The unreadable ranges found so far, in ascending order. */
  get holes(): Hole[] {
    const holes: { position: number; bytes: number }[] = [];
    for (const block of [...this.#bad].sort((a, b) => a - b)) {
      const position = block * BLOCK_BYTES;
      const bytes = Math.min(BLOCK_BYTES, this.size - position);
      const last = holes.at(-1);
      if (last && last.position + last.bytes === position) last.bytes += bytes;
      else holes.push({ position, bytes });
    }
    return holes;
  }

  /** Whether any of these bytes could not be read. */
  hasHole(position: number, bytes: number): boolean {
    if (this.#bad.size === 0) return false;
    const last = blockAt(position + bytes - 1);
    for (let block = blockAt(position); block <= last; block++) {
      if (this.#bad.has(block)) return true;
    }
    return false;
  }

  readInto(target: Uint8Array, position: number): void {
    const isKnownBad = this.hasHole(position, target.length);
    if (isKnownBad || this.#tryRead(target, position)) this.#readInHalves(target, position);
  }

  #tryRead(target: Uint8Array, position: number): StorageError | null {
    try {
      this.#source.readInto(target, position);
      return null;
    } catch (error) {
      if (this.#findsHoles && isMediaError(error)) return error;
      throw error;
    }
  }

  /** Splits at a block's start, down to a single block, which is retried once. */
  #readInHalves(target: Uint8Array, position: number): void {
    const first = blockAt(position);
    const blocks = blockAt(position + target.length - 1) - first + 1;
    if (blocks === 1) {
      if (!this.#bad.has(first)) {
        const error = this.#tryRead(target, position);
        if (!error) return;
        this.#firstError ??= error;
        this.#bad.add(first);
      }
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
