import type { BatchTotals } from '../batch/batch-head.js';
import { crc32 } from '../frame/crc32.js';
import { crc32OfBoth } from '../frame/crc32-combine.js';
import { FRAME_HEADER_BYTES } from '../frame/frame.js';
import { manifestPath, parseLogName } from '../layout/names.js';

/*
 * Since 0.26, the server writes a manifest that summarizes each sealed file, to avoid scanning it:
 *
 *   "MLMF" | version u8 | format u8 | records u64 | logical bytes u64 | logical hash u32 |
 *   stored bytes u64 | crc u32
 *
 * The logical hash is the CRC-32 of the concatenated payloads (for batches, the decompressed
 * entries). The final CRC covers the preceding 34 bytes. In a record file, the logical size is the
 * total size of the frames. The stored bytes are the end of the frames, even if blank space follows.
 */
const FILE_MANIFEST_BYTES = 38;
const MAGIC = 'MLMF';
const VERSION = 1;
const RECORD_FORMAT = 0;
const BATCH_FORMAT = 1;

/** Accumulates a file's manifest by combining frame checksums, without rereading payloads. */
export class FileContent {
  records = 0;
  /** Logical size of the records. */
  bytes = 0;
  /** CRC-32 of the concatenated payloads. */
  hash = 0;
  format = RECORD_FORMAT;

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
    this.format = BATCH_FORMAT;
  }

  /**
   * Encodes the manifest for a file whose frames end at `storedBytes`.
   *
   * Returns `null` for a file without frames, which must have none. The server cannot tell the format of such a
   * file, so it rejects any manifest, and then fails to rebuild one. Example: a copy is settled at length 0.
   * With a manifest, it crashes the scrubber in every pass, and later segments are never checked.
   */
  manifest(storedBytes: number): Uint8Array | null {
    if (storedBytes === 0) return null;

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

/** The names of the manifests that the empty log files among a copy's files must not have. */
export function forbiddenManifests(
  files: readonly { readonly name: string; readonly bytes: number }[],
): string[] {
  return files
    .filter(({ name, bytes }) => bytes === 0 && parseLogName(name) !== null)
    .map(({ name }) => manifestPath(name));
}

/**
 * Returns the logical size, or `null` if the server would reject the manifest for this file size.
 */
export function trustedLogicalBytes(manifest: Buffer, storedBytes: number): number | null {
  const isIntact =
    manifest.length === FILE_MANIFEST_BYTES &&
    manifest.toString('latin1', 0, 4) === MAGIC &&
    manifest[4] === VERSION &&
    manifest.readUInt32BE(34) === crc32(manifest.subarray(0, 34));
  return isIntact && manifest.readBigUInt64BE(26) === BigInt(storedBytes)
    ? Number(manifest.readBigUInt64BE(14))
    : null;
}

/** The records that a file had when it was sealed. */
export interface ManifestSummary {
  readonly records: bigint;
  readonly hash: number;
  readonly isBatch: boolean;
  readonly storedBytes: number;
}

/** Returns `null` unless the manifest is intact. */
export function parseManifest(bytes: Uint8Array | null): ManifestSummary | null {
  if (bytes?.length !== FILE_MANIFEST_BYTES) return null;
  const manifest = Buffer.from(bytes);
  const storedBytes = Number(manifest.readBigUInt64BE(26));
  if (trustedLogicalBytes(manifest, storedBytes) === null) return null;
  const [records, hash] = [manifest.readBigUInt64BE(6), manifest.readUInt32BE(22)];
  return { records, hash, isBatch: manifest[5] === BATCH_FORMAT, storedBytes };
}

/**
 * Returns the record count of an intact manifest that describes a file longer than `validBytes`;
 * otherwise `null`.
 */
export function recordsBeforeTruncation(bytes: Uint8Array, validBytes: number): bigint | null {
  const manifest = parseManifest(bytes);
  return manifest && manifest.storedBytes > validBytes ? manifest.records : null;
}
