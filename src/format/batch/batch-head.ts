import { crc32 } from '../frame/crc32.js';
import { readU32 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import type { Halt } from '../scan/halt.js';
import type { SlidingWindow } from '../scan/sliding-window.js';
import { compress } from './zstd.js';

/*
 * A batch frame stores many records (Malachi 0.26 and later). Integers are big-endian and unsigned.
 *
 *    0 magic u16 = 0x4D42    2 base offset u64    10 crc u32    14 body length u32
 *
 * The checksum covers only the body:
 *
 *   18 version u8           19 attributes u16     21 codec u8   22 count u32
 *   26 first timestamp u64  34 greatest timestamp u64           42 inflated size u32
 *   46 logical bytes u64    54 entries crc u32    58 size u32   62 payload
 */

export const BATCH_MAGIC = Buffer.from('MB');
export const BATCH_CHECKSUM_AT = 10;
export const BATCH_LENGTH_AT = 14;
export const BATCH_HEADER_BYTES = 18;
const BATCH_ATTRIBUTES_AT = 19;
export const BATCH_CODEC_AT = 21;
export const BATCH_COUNT_AT = 22;
export const BATCH_ENTRIES_CHECKSUM_AT = 54;
/** The header and the fixed fields of the body. */
export const BATCH_FRONT_BYTES = 62;
export const FIXED_BODY_BYTES = BATCH_FRONT_BYTES - BATCH_HEADER_BYTES;
const MAX_FRAME_BYTES = 269_484_094;
export const BATCH_VERSION = 1;

/** Indexed by the value of the codec field. */
export const CODECS = ['none', 'zstd'] as const;
export type Codec = (typeof CODECS)[number];

/** Summary of a batch's entries, as stored in its fixed fields. */
export interface BatchContent {
  readonly records: number;
  readonly firstTimestamp: bigint;
  readonly greatestTimestamp: bigint;
  /** Size of the same records when encoded as record frames. */
  readonly logicalBytes: number;
}

/**
 * The header and fixed fields of a batch whose lengths are consistent and fit in the file. The
 * checksum has not been verified.
 */
export interface BatchHead extends BatchContent {
  /** Size of the entire frame. */
  readonly bytes: number;
  readonly offset: bigint;
  readonly checksum: number;
  readonly codec: Codec;
  readonly entriesBytes: number;
  readonly entriesChecksum: number;
  /** A fault that invalidates the batch even if its checksum matches. */
  readonly fault: Halt | null;
}

/** The fields of a batch that contribute to its file's totals. */
export type BatchTotals = Pick<
  BatchHead,
  'bytes' | 'records' | 'logicalBytes' | 'entriesBytes' | 'entriesChecksum'
>;

/** Reads the totals of an in-memory batch. Its lengths must already be validated. */
export function readBatchTotals(
  view: DataView,
  at: number,
): BatchTotals & Pick<BatchHead, 'checksum'> {
  return {
    bytes: BATCH_HEADER_BYTES + view.getUint32(at + 14),
    checksum: view.getUint32(at + 10),
    records: view.getUint32(at + BATCH_COUNT_AT),
    entriesBytes: view.getUint32(at + 42),
    logicalBytes: view.getUint32(at + 50),
    entriesChecksum: view.getUint32(at + 54),
  };
}

export function startsWithBatchMagic(bytes: Uint8Array): boolean {
  return bytes[0] === BATCH_MAGIC[0] && bytes[1] === BATCH_MAGIC[1];
}

/** Whether the body length and payload size agree, which is very unlikely by chance. */
export function lengthsAgree(front: Uint8Array): boolean {
  return (
    front.length >= BATCH_FRONT_BYTES &&
    readU32(front, 14) === FIXED_BODY_BYTES + readU32(front, 58)
  );
}

/**
 * Parses the start of a batch, or returns why there is none. The checks must run in the same order
 * as in the Malachi server.
 * @param front the next 62 bytes, or fewer at the end of the file.
 * @param leftBytes bytes from the start of `front` to the end of the file.
 * @returns `blank` if `front` starts with zeros, even if data follows later in the file.
 */
export function parseBatchHead(front: Uint8Array, leftBytes: number): BatchHead | Halt {
  const hasMagic = startsWithBatchMagic(front);
  if (hasMagic && leftBytes >= BATCH_HEADER_BYTES) {
    const bytes = declaredBatchBytes(front);
    if (typeof bytes === 'string') return bytes;
    return leftBytes < bytes ? 'eof' : headOf(front, bytes);
  }
  if (front[0] === 0 && (front[1] === 0 || leftBytes < BATCH_HEADER_BYTES)) return 'blank';
  return hasMagic || leftBytes <= 1 ? 'eof' : 'bad_magic';
}

/** Returns `null` if no batch starts at `position`. */
export function readBatchHead(source: ByteSource, position: number): BatchHead | null {
  const leftBytes = source.size - position;
  if (leftBytes < BATCH_FRONT_BYTES) return null;
  const head = parseBatchHead(readBytes(source, position, BATCH_FRONT_BYTES), leftBytes);
  return typeof head === 'string' ? null : head;
}

/** Returns the frame size that a header declares, or why that size is invalid. */
export function declaredBatchBytes(front: Uint8Array): number | 'batch_too_large' | 'bad_length' {
  const bytes = BATCH_HEADER_BYTES + readU32(front, 14);
  if (bytes > MAX_FRAME_BYTES) return 'batch_too_large';
  const lengthsConflict = front.length >= BATCH_FRONT_BYTES && !lengthsAgree(front);
  return bytes < BATCH_FRONT_BYTES || lengthsConflict ? 'bad_length' : bytes;
}

/** The frame sizes that the two length fields imply. They are equal unless one is corrupt. */
export function impliedSizes(front: Uint8Array): number[] {
  return [
    BATCH_HEADER_BYTES + readU32(front, BATCH_LENGTH_AT),
    BATCH_FRONT_BYTES + readU32(front, 58),
  ];
}

/** The distinct implied sizes that leave room for a payload. */
export function declaredSizes(front: Uint8Array): number[] {
  return [...new Set(impliedSizes(front))].filter((bytes) => bytes > BATCH_FRONT_BYTES);
}

/** The header of a batch with this offset and frame size. The checksum's bytes are `null`. */
export function expectedHeader(offset: bigint, bytes: number): (number | null)[] {
  const header = Buffer.alloc(BATCH_HEADER_BYTES);
  header.set(BATCH_MAGIC);
  header.writeBigUInt64BE(BigInt.asUintN(64, offset), BATCH_MAGIC.length);
  header.writeUInt32BE(bytes - BATCH_HEADER_BYTES, BATCH_LENGTH_AT);
  return [...header].map((byte, at) =>
    at >= BATCH_CHECKSUM_AT && at < BATCH_LENGTH_AT ? null : byte,
  );
}

function headOf(front: Uint8Array, bytes: number): BatchHead {
  const view = new DataView(front.buffer, front.byteOffset, BATCH_FRONT_BYTES);
  return {
    bytes,
    offset: view.getBigUint64(2),
    checksum: view.getUint32(10),
    codec: view.getUint8(21) === 0 ? 'none' : 'zstd',
    records: view.getUint32(BATCH_COUNT_AT),
    firstTimestamp: view.getBigUint64(26),
    greatestTimestamp: view.getBigUint64(34),
    entriesBytes: view.getUint32(42),
    logicalBytes: Number(view.getBigUint64(46)),
    entriesChecksum: view.getUint32(54),
    fault: faultOf(view),
  };
}

function faultOf(front: DataView): Halt | null {
  if (front.getUint8(18) !== BATCH_VERSION) return 'unknown_version';
  if (front.getUint16(BATCH_ATTRIBUTES_AT) !== 0) return 'bad_attributes';
  if (front.getUint32(BATCH_COUNT_AT) === 0) return 'bad_length';
  return front.getUint8(21) < CODECS.length ? null : 'unknown_codec';
}

/** The header fields that every version of a batch is assumed to keep. */
export type BatchEnvelope = Pick<BatchHead, 'bytes' | 'checksum'>;

/**
 * Parses the start of a batch with a later version, attribute or codec; `null` for anything else. The checksum has not
 * been verified. A later version may arrange its body differently, so only its first byte is read.
 *
 * @param front at least 62 bytes that start with the magic, or fewer at the end of the file.
 */
export function parseNewerHead(
  front: Buffer,
  leftBytes: number,
): (BatchEnvelope & { readonly field: string }) | null {
  if (leftBytes <= BATCH_HEADER_BYTES) return null;
  const bytes = BATCH_HEADER_BYTES + readU32(front, BATCH_LENGTH_AT);
  if (bytes === BATCH_HEADER_BYTES || bytes > leftBytes) return null;

  const field = newerField(front, bytes);
  return field === null ? null : { bytes, checksum: readU32(front, BATCH_CHECKSUM_AT), field };
}

function newerField(front: Buffer, frameBytes: number): string | null {
  const version = front.readUInt8(BATCH_HEADER_BYTES);
  if (version > BATCH_VERSION) return `version ${version}`;
  if (version < BATCH_VERSION || frameBytes < BATCH_FRONT_BYTES) return null;

  const attributes = front.readUInt16BE(BATCH_ATTRIBUTES_AT);
  if (attributes !== 0) return `attributes ${attributes}`;
  const codec = front.readUInt8(BATCH_CODEC_AT);
  return codec < CODECS.length ? null : `codec ${codec}`;
}

/** Wraps encoded entries in a batch frame. */
export function frameBatch(
  offset: bigint,
  entries: Buffer,
  content: BatchContent,
  codec: Codec,
): Buffer {
  const payload = codec === 'zstd' ? compress(entries) : entries;
  const frame = Buffer.alloc(BATCH_FRONT_BYTES + payload.length);
  frame.set(BATCH_MAGIC);
  frame.writeBigUInt64BE(offset, 2);
  frame.writeUInt32BE(FIXED_BODY_BYTES + payload.length, 14);
  frame.writeUInt8(BATCH_VERSION, 18);
  frame.writeUInt8(CODECS.indexOf(codec), 21);
  frame.writeUInt32BE(content.records, BATCH_COUNT_AT);
  frame.writeBigUInt64BE(content.firstTimestamp, 26);
  frame.writeBigUInt64BE(content.greatestTimestamp, 34);
  frame.writeUInt32BE(entries.length, 42);
  frame.writeBigUInt64BE(BigInt(content.logicalBytes), 46);
  frame.writeUInt32BE(crc32(entries), 54);
  frame.writeUInt32BE(payload.length, 58);
  frame.set(payload, BATCH_FRONT_BYTES);
  frame.writeUInt32BE(crc32(frame.subarray(BATCH_HEADER_BYTES)), 10);
  return frame;
}

export function batchChecksumMatches(
  window: SlidingWindow,
  position: number,
  head: BatchEnvelope,
): boolean {
  let checksum = 0;
  let headerBytes = BATCH_HEADER_BYTES;
  for (const piece of window.pieces(position, head.bytes)) {
    checksum = crc32(piece.subarray(headerBytes), checksum);
    headerBytes = Math.max(0, headerBytes - piece.length);
  }
  return checksum === head.checksum;
}
