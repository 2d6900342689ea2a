import type { BatchSums } from '../batch/batch-head.js';
import { crc32 } from '../frame/crc32.js';
import { crc32OfBoth } from '../frame/crc32-combine.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';

/*
 * The manifest that nodes since 0.26 keep beside each sealed file: what it holds, so that nobody has to read it.
 *
 *   "MLMF" | version u8 | format u8 | records u64 | logical bytes u64 | logical hash u32 | stored bytes u64 | crc u32
 *
 * The logical hash is the CRC-32 of all payloads (of batches: all inflated entries) in a row, the last field that of the 34 bytes before it. In a file of
 * records the logical bytes are those of its frames.
 */
export const FILE_MANIFEST_BYTES = 38;
const MAGIC = 'MLMF';
const VERSION = 1;
const RECORD_FORMAT = 0;
const BATCH_FORMAT = 1;

/** The records of a file, frame by frame: their checksums are put together, and no payload is looked at again. */
export class FileContent {
  records = 0;
  /** What their frames take. */
  bytes = 0;
  /** CRC-32 of their payloads in a row. */
  hash = 0;
  format = RECORD_FORMAT;

  /** Takes whole frames, one behind the other. */
  addFrames(frames: Uint8Array): void {
    const view = new DataView(frames.buffer, frames.byteOffset, frames.length);
    for (let at = 0; at < frames.length;) {
      const payloadBytes = view.getUint32(at + 2);
      this.addFrame(payloadBytes, view.getUint32(at + 6));
      at += FRAME_HEADER_BYTES + payloadBytes;
    }
  }

  /** Takes one frame, by what its header says. */
  addFrame(payloadBytes: number, checksum: number): void {
    this.hash = crc32OfBoth(this.hash, checksum, payloadBytes);
    this.bytes += FRAME_HEADER_BYTES + payloadBytes;
    this.records++;
  }

  addBatch({ entriesChecksum, entriesBytes, logicalBytes, records }: BatchSums): void {
    this.hash = crc32OfBoth(this.hash, entriesChecksum, entriesBytes);
    this.bytes += logicalBytes;
    this.records += records;
    this.format = BATCH_FORMAT;
  }

  /** The manifest of a file of so many bytes that holds them. */
  manifest(storedBytes: number): Uint8Array {
    const bytes = Buffer.alloc(FILE_MANIFEST_BYTES);
    bytes.write(MAGIC, 'latin1');
    bytes.writeUInt8(VERSION, 4);
    bytes.writeUInt8(this.format, 5);
    bytes.writeBigUInt64BE(BigInt(this.records), 6);
    bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(this.bytes)), 14);
    bytes.writeUInt32BE(this.hash, 22);
    bytes.writeBigUInt64BE(BigInt(storedBytes), 26);
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 34)), 34);
    return bytes;
  }
}

/** The logical bytes that a manifest tells, if a node believes it of a file of this size; else `null`. */
export function believedBytes(manifest: Buffer, storedBytes: number): number | null {
  const isWhole =
    manifest.length === FILE_MANIFEST_BYTES &&
    manifest.toString('latin1', 0, 4) === MAGIC &&
    manifest[4] === VERSION &&
    manifest.readUInt32BE(34) === crc32(manifest.subarray(0, 34));
  return isWhole && manifest.readBigUInt64BE(26) === BigInt(storedBytes)
    ? Number(manifest.readBigUInt64BE(14))
    : null;
}

/** The records that a whole manifest counts, if it is of a file that was longer than these valid bytes; else `null`. */
export function recordsOfLonger(bytes: Uint8Array, validBytes: number): bigint | null {
  const manifest = Buffer.from(bytes);
  const storedBytes =
    manifest.length === FILE_MANIFEST_BYTES ? Number(manifest.readBigUInt64BE(26)) : 0;
  return storedBytes > validBytes && believedBytes(manifest, storedBytes) !== null
    ? manifest.readBigUInt64BE(6)
    : null;
}
