import { createHash, hash as hashBytes, type Hash } from 'node:crypto';
import { writeFully } from '../../disk/durable.js';
import type { Disk } from '../../disk/disk.js';
import { withFile } from '../../disk/file-source.js';
import { readInChunks, type ByteSource } from '../../format/scan/byte-source.js';

const PIECE_BYTES = 1024 * 1024;
const zeros = Buffer.alloc(PIECE_BYTES);

/** The digest of `keepBytes` bytes of a file followed by zeros up to `sizeBytes`. */
export function digestPadded(source: ByteSource, keepBytes: number, sizeBytes = keepBytes): string {
  const hash = createHash('sha256');
  for (const piece of readInChunks(source, 0, keepBytes)) hash.update(piece);
  hashZeros(hash, sizeBytes - keepBytes);
  return hash.digest('hex');
}

/** The digest of `keepBytes` bytes of one file, followed by the later bytes of another. */
export function digestJoined(head: ByteSource, keepBytes: number, tail: ByteSource): string {
  const hash = createHash('sha256');
  for (const piece of readInChunks(head, 0, keepBytes)) hash.update(piece);
  for (const piece of readInChunks(tail, keepBytes, tail.size)) hash.update(piece);
  return hash.digest('hex');
}

/** The size of a file, and the SHA-256 of its bytes. */
export interface Digested {
  readonly bytes: number;
  readonly sha256: string;
}

export function matchesDigest(source: ByteSource, { bytes, sha256 }: Digested): boolean {
  return source.size === bytes && digestPadded(source, bytes) === sha256;
}

export function hasDigest(disk: Disk, path: string, digest: Digested): boolean {
  return withFile(disk, path, (source) => matchesDigest(source, digest));
}

export function digestOf(bytes: Uint8Array): string {
  return hashBytes('sha256', bytes);
}

export function hashZeros(hash: Hash, count: number): void {
  for (let rest = count; rest > 0; rest -= zeros.length) {
    hash.update(zeros.subarray(0, Math.min(rest, zeros.length)));
  }
}

const COMPARED_BYTES = 64 * 1024;

/** Compares ranges of two files, with constant memory. */
export class RangeComparison {
  readonly #first: ByteSource;
  readonly #second: ByteSource;
  readonly #firstChunk = Buffer.allocUnsafe(COMPARED_BYTES);
  readonly #secondChunk = Buffer.allocUnsafe(COMPARED_BYTES);

  constructor(first: ByteSource, second: ByteSource) {
    this.#first = first;
    this.#second = second;
  }

  /** A range that exceeds the second file is not equal. */
  isEqual(firstPosition: number, secondPosition: number, bytes: number): boolean {
    if (secondPosition + bytes > this.#second.size) return false;

    for (let done = 0; done < bytes; done += COMPARED_BYTES) {
      const length = Math.min(COMPARED_BYTES, bytes - done);
      const first = this.#firstChunk.subarray(0, length);
      const second = this.#secondChunk.subarray(0, length);
      this.#first.readInto(first, firstPosition + done);
      this.#second.readInto(second, secondPosition + done);
      if (!first.equals(second)) return false;
    }
    return true;
  }
}

/** Returns a range that includes every byte of `first` that is missing or different in `second`, or `null`. */
export function differingRange(
  first: ByteSource,
  second: ByteSource,
): { readonly from: number; readonly to: number } | null {
  const comparison = new RangeComparison(first, second);
  const isEqual = (from: number, to: number): boolean => comparison.isEqual(from, from, to - from);

  let from = 0;
  while (from < first.size && isEqual(from, Math.min(first.size, from + COMPARED_BYTES))) {
    from += COMPARED_BYTES;
  }
  if (from >= first.size) return null;

  let to = first.size;
  while (to - COMPARED_BYTES > from && isEqual(to - COMPARED_BYTES, to)) to -= COMPARED_BYTES;
  return { from, to };
}

/** Copies a byte range to `position` in `target` without fsync. Returns the range's SHA-256. */
export function copyRange(
  disk: Disk,
  source: ByteSource,
  from: number,
  to: number,
  target: number,
  position: number,
): string {
  const hash = createHash('sha256');
  let at = position;
  for (const piece of readInChunks(source, from, to)) {
    writeFully(disk, target, piece, at);
    hash.update(piece);
    at += piece.length;
  }
  return hash.digest('hex');
}
