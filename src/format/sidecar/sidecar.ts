import { readBatchHead, batchChecksumMatches } from '../batch/batch-head.js';
import { readU32, frameChecksumMatches, readFrameHead } from '../frame/frame-header.js';
import type { ByteSource } from '../scan/byte-source.js';
import { SlidingWindow } from '../scan/sliding-window.js';

/*
 * The sidecar is a sparse index stored next to a sealed file. Entries are 16 bytes and ascending:
 *
 *   offset u64 | position u64
 *
 * It indexes the first frame, then each frame at least one interval after the previous entry.
 */
export const SIDECAR_ENTRY_BYTES = 16;
/** A node's default distance between two entries, in bytes. */
export const DEFAULT_INDEX_INTERVAL = 4096;

export interface SidecarEntry {
  readonly offset: bigint;
  /** Byte position in the file. A corrupt entry can exceed 2^53. */
  readonly position: bigint;
}

/** Builds an index in its on-disk encoding while a file is scanned. */
export class SidecarBuilder {
  /** Minimum distance in bytes between the starts of two indexed frames. */
  readonly interval: number;
  #bytes = Buffer.alloc(4 * SIDECAR_ENTRY_BYTES);
  #length = 0;
  #nextPosition = 0;

  constructor(interval: number) {
    this.interval = interval;
  }

  /** The next frame at or after this position will be indexed. */
  get nextPosition(): number {
    return this.#nextPosition;
  }

  /**
   * Indexes the frame at `position` if an entry is due. Reads its offset from `bytes[offsetAt]`.
   */
  offer(bytes: Uint8Array, position: number, offsetAt = 0): void {
    if (position < this.#nextPosition) return;
    this.#reserve(SIDECAR_ENTRY_BYTES);
    this.#bytes.writeUInt32BE(readU32(bytes, offsetAt), this.#length);
    this.#bytes.writeUInt32BE(readU32(bytes, offsetAt + 4), this.#length + 4);
    this.#bytes.writeUInt32BE(Math.floor(position / 2 ** 32), this.#length + 8);
    this.#bytes.writeUInt32BE(position >>> 0, this.#length + 12);
    this.#length += SIDECAR_ENTRY_BYTES;
    this.#nextPosition = position + this.interval;
  }

  /** Appends encoded entries for later frames. They must have been built with the same interval. */
  append(entries: Uint8Array): void {
    if (entries.length === 0) return;
    this.#reserve(entries.length);
    this.#bytes.set(entries, this.#length);
    this.#length += entries.length;
    const lastPosition = this.#bytes.readBigUInt64BE(this.#length - 8);
    this.#nextPosition = Number(lastPosition) + this.interval;
  }

  /** The sidecar's bytes so far. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Whether `sidecar` is byte-identical to the index built so far. */
  hasBytes(sidecar: Uint8Array): boolean {
    return Buffer.compare(sidecar, this.bytes()) === 0;
  }

  get entries(): number {
    return this.#length / SIDECAR_ENTRY_BYTES;
  }

  #reserve(bytes: number): void {
    const neededBytes = this.#length + bytes;
    if (neededBytes <= this.#bytes.length) return;
    const larger = Buffer.alloc(Math.max(neededBytes, this.#bytes.length * 2));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}

/** Decodes an index, ignoring a partial entry at the end. */
export function* decodeSidecar(bytes: Uint8Array): Generator<SidecarEntry> {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at + SIDECAR_ENTRY_BYTES <= view.length; at += SIDECAR_ENTRY_BYTES) {
    yield { offset: view.readBigUInt64BE(at), position: view.readBigUInt64BE(at + 8) };
  }
}

export type SidecarVerdict =
  | { readonly status: 'ok'; readonly entries: number }
  | {
      readonly status: 'bad';
      readonly entries: number;
      readonly detail: 'trailing_bytes' | 'entry';
      /** The bad entry's position; for `trailing_bytes` the end of the valid frames. */
      readonly position: bigint;
    };

/**
 * Verifies an index against a file whose tail is clean or blank. Handles frames of any size, unlike
 * the server, which reads only 262144 bytes at each entry.
 * @param validBytes end of the last valid frame.
 */
export function verifySidecar(
  sidecar: Uint8Array,
  source: ByteSource,
  validBytes: number,
): SidecarVerdict {
  const entries = Math.floor(sidecar.length / SIDECAR_ENTRY_BYTES);
  if (sidecar.length % SIDECAR_ENTRY_BYTES !== 0) {
    return { status: 'bad', entries, detail: 'trailing_bytes', position: BigInt(validBytes) };
  }
  for (const { offset, position } of decodeSidecar(sidecar)) {
    if (!pointsAtFrame(source, validBytes, position, offset)) {
      return { status: 'bad', entries, detail: 'entry', position };
    }
  }
  return { status: 'ok', entries };
}

function pointsAtFrame(
  source: ByteSource,
  validBytes: number,
  entryPosition: bigint,
  offset: bigint,
): boolean {
  if (entryPosition >= BigInt(validBytes)) return false;
  const position = Number(entryPosition);
  const head = readFrameHead(source, position, validBytes);
  if (head) return head.offset === offset && frameChecksumMatches(source, head);
  const batch = readBatchHead(source, position);
  if (batch?.offset !== offset || position + batch.bytes > validBytes) return false;
  const memory = Buffer.allocUnsafe(Math.min(batch.bytes, PIECE_BYTES));
  return batchChecksumMatches(new SlidingWindow(source, memory), position, batch);
}

const PIECE_BYTES = 256 * 1024;
