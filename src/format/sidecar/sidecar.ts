import { readBatchHead, batchHolds } from '../batch/batch-head.js';
import { SlidingWindow } from '../scan/sliding-window.js';
import type { ByteSource } from '../scan/byte-source.js';
import { readU32, checksumHolds, readFrameHead } from '../frame/frame-header.js';

/*
 * The sparse index beside a sealed file: entries of 16 bytes, ascending.
 *
 *   offset u64 | position u64
 *
 * The first frame is always there; then each frame that starts at least the interval after the last one.
 */
export const SIDECAR_ENTRY_BYTES = 16;
/** A node's default distance between two entries, in bytes. */
export const DEFAULT_INDEX_INTERVAL = 4096;

export interface SidecarEntry {
  readonly offset: bigint;
  /** Byte position in the file; above 2^53 it names no byte that a file can have. */
  readonly position: bigint;
}

/** Collects the entries of a file, frame by frame, already in the form they have on disk. */
export class SidecarBuilder {
  /** Least distance in bytes between the starts of two indexed frames. */
  readonly interval: number;
  #bytes = Buffer.alloc(4 * SIDECAR_ENTRY_BYTES);
  #length = 0;
  #nextPosition = 0;

  /** @param interval least distance in bytes between the starts of two indexed frames. */
  constructor(interval: number) {
    this.interval = interval;
  }

  /** The next frame that starts here or later is to be indexed. */
  get nextPosition(): number {
    return this.#nextPosition;
  }

  /** Offers one good frame: `bytes` have its offset at `offsetAt`, `position` is where the frame starts. */
  offer(bytes: Uint8Array, position: number, offsetAt = 0): void {
    if (position < this.#nextPosition) return;
    this.#makeRoom(SIDECAR_ENTRY_BYTES);
    this.#bytes.writeUInt32BE(readU32(bytes, offsetAt), this.#length);
    this.#bytes.writeUInt32BE(readU32(bytes, offsetAt + 4), this.#length + 4);
    this.#bytes.writeUInt32BE(Math.floor(position / 2 ** 32), this.#length + 8);
    this.#bytes.writeUInt32BE(position >>> 0, this.#length + 12);
    this.#length += SIDECAR_ENTRY_BYTES;
    this.#nextPosition = position + this.interval;
  }

  /** Takes the entries of the frames that follow, made by the same rule and in the form they have on disk. */
  append(entries: Uint8Array): void {
    if (entries.length === 0) return;
    this.#makeRoom(entries.length);
    this.#bytes.set(entries, this.#length);
    this.#length += entries.length;
    const lastPosition = this.#bytes.readBigUInt64BE(this.#length - 8);
    this.#nextPosition = Number(lastPosition) + this.interval;
  }

  /** The sidecar's bytes so far. */
  bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Whether a sidecar is what was built, byte for byte. */
  hasBytes(sidecar: Uint8Array): boolean {
    return Buffer.compare(sidecar, this.bytes()) === 0;
  }

  get entries(): number {
    return this.#length / SIDECAR_ENTRY_BYTES;
  }

  #makeRoom(bytes: number): void {
    const neededBytes = this.#length + bytes;
    if (neededBytes <= this.#bytes.length) return;
    const larger = Buffer.alloc(Math.max(neededBytes, this.#bytes.length * 2));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}

/** The whole entries of a sidecar's bytes; a part of an entry at the end is left out. */
export function* decodeSidecar(bytes: Uint8Array): Generator<SidecarEntry> {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at + SIDECAR_ENTRY_BYTES <= view.length; at += SIDECAR_ENTRY_BYTES) {
    yield { offset: view.readBigUInt64BE(at), position: view.readBigUInt64BE(at + 8) };
  }
}

/** What verification says of a sidecar. */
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
 * Holds a sidecar against the frames of its file, which have been found clean or blank. Unlike the node,
 * which reads 262144 bytes at an entry, it reads a frame of any size.
 *
 * @param validBytes where the last good frame of `source` ends.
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
  if (head) return head.offset === offset && checksumHolds(source, head);
  const batch = readBatchHead(source, position);
  if (batch?.offset !== offset || position + batch.bytes > validBytes) return false;
  const memory = Buffer.allocUnsafe(Math.min(batch.bytes, PIECE_BYTES));
  return batchHolds(new SlidingWindow(source, memory), position, batch);
}

const PIECE_BYTES = 256 * 1024;
