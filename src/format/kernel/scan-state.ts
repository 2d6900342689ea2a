import { readU64 } from '../frame/frame-header.js';

/** Running totals of a scan, updated by the kernel. */
export class ScanState {
  readonly baseOffset: bigint;
  records = 0;
  /** Number of batch frames; `batchedBytes` is their logical size. */
  batches = 0;
  batchedBytes = 0;
  /** Offsets stored in the first and last records; `null` before the first frame. */
  firstOffset: bigint | null = null;
  lastOffset: bigint | null = null;
  /** Number of frames whose stored offset differs from the base offset plus their index. */
  outOfSequence = 0;
  firstOutOfSequencePosition: number | null = null;
  /** The base offset, plus the offsets that were skipped. */
  #origin: bigint;

  /** @param baseOffset offset of the file's first record, 0 to 2^64-1. */
  constructor(baseOffset: bigint) {
    this.baseOffset = baseOffset;
    this.#origin = baseOffset;
  }

  /** Expected offset of the next record, based on the record count and not on stored offsets. */
  get nextOffset(): bigint {
    return this.#origin + BigInt(this.records);
  }

  /** Skips offsets that have no record. */
  skip(offsets: bigint): void {
    this.#origin += offsets;
  }

  /** Counts one valid frame. `payload` must contain at least the first 8 payload bytes. */
  account(payload: Uint8Array, position: number): void {
    const offset = readU64(payload, 0);
    if (offset !== this.nextOffset) {
      this.outOfSequence++;
      this.firstOutOfSequencePosition ??= position;
    }
    this.firstOffset ??= offset;
    this.lastOffset = offset;
    this.records++;
  }
}
