import type { BatchTotals } from '../batch/batch-head.js';
import { crc32OfBoth } from '../frame/crc32-combine.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import { StampCounter } from './expiry-stamps.js';
import type { FileSummary } from './file-manifest.js';

/** Accumulates the totals of a file's manifest. It combines frame checksums, without rereading payloads. */
export class FileContent {
  records = 0;
  /** Logical size of the records. */
  bytes = 0;
  /** CRC-32 of the concatenated payloads. */
  hash = 0;
  isBatch = false;
  /** The scan fills this separately, and only from the frames that may have a stamp. */
  readonly stamps = new StampCounter();

  /** Adds consecutive intact frames. */
  addFrames(frames: Uint8Array): void {
    const view = new DataView(frames.buffer, frames.byteOffset, frames.length);
    for (let at = 0; at < frames.length;) {
      const payloadBytes = view.getUint32(at + 2);
      this.addFrame(payloadBytes, view.getUint32(at + 6));
      at += FRAME_HEADER_BYTES + payloadBytes;
    }
  }

  /** Adds one frame, given its header fields. */
  addFrame(payloadBytes: number, checksum: number): void {
    this.hash = crc32OfBoth(this.hash, checksum, payloadBytes);
    this.bytes += FRAME_HEADER_BYTES + payloadBytes;
    this.records++;
  }

  addBatch({ entriesChecksum, entriesBytes, logicalBytes, records }: BatchTotals): void {
    this.hash = crc32OfBoth(this.hash, entriesChecksum, entriesBytes);
    this.bytes += logicalBytes;
    this.records += records;
    this.isBatch = true;
  }

  /**
   * Returns the totals of a file whose frames end at `storedBytes`.
   *
   * Returns `null` for a file without frames, which must have no manifest. The server cannot tell the format of such a
   * file, so it rejects any manifest, and then fails to rebuild one. Example: a copy is settled at length 0.
   * With a manifest, it crashes the scrubber in every pass, and later segments are never checked.
   */
  summary(storedBytes: number): FileSummary | null {
    if (storedBytes === 0) return null;
    return {
      isBatch: this.isBatch,
      records: BigInt(this.records),
      logicalBytes: BigInt.asUintN(64, BigInt(this.bytes)),
      hash: this.hash,
      storedBytes,
      expiry: this.stamps.expiry,
    };
  }
}
