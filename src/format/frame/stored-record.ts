import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { LoadedBytes, loadBytes } from '../scan/loaded-bytes.js';
import { FLAG_HAS_KEY, FRAME_HEADER_BYTES, KEY_LENGTH_AT, MIN_PAYLOAD_BYTES } from './frame.js';
import { readU32 } from './frame-header.js';

/*
 * Describes a record's fields as byte ranges of its file, so that very large values can be printed
 * or copied in chunks.
 */

/** A range of the file's bytes. */
export interface StoredField {
  readonly position: number;
  readonly length: number;
}

export interface StoredRecord {
  /** Start of the frame; `bytes` is the frame's total size. */
  readonly position: number;
  readonly bytes: number;
  readonly offset: bigint;
  /** Milliseconds since the Unix epoch, 0 to 2^64-1. */
  readonly timestamp: bigint;
  /** `null` when the record has no key, which is not the same as an empty one. */
  readonly key: StoredField | null;
  readonly value: StoredField;
  readonly headerCount: number;
  /** Where the first header starts. */
  readonly headersAt: number;
  /** End of the last header. Any remaining payload bytes are ignored. */
  readonly fieldsEnd: number;
}

export interface StoredHeader {
  readonly key: StoredField;
  readonly value: StoredField;
}

/**
 * Locates a record's fields from their lengths, ignoring the frame header.
 * @param position start of the frame.
 * @param end position that the payload must not exceed.
 * @returns `null` if a field extends past `end` or there are more than `headerLimit` headers.
 */
export function readStoredRecord(
  source: ByteSource,
  position: number,
  end: number,
  headerLimit = Infinity,
): StoredRecord | null {
  const payloadAt = position + FRAME_HEADER_BYTES;
  if (payloadAt + MIN_PAYLOAD_BYTES > end) return null;
  const fixedFields = loadBytes(source, payloadAt, KEY_LENGTH_AT);
  const key = readField(source, payloadAt + KEY_LENGTH_AT, end);
  const value = key && readField(source, fieldEnd(key), end);
  if (!key || !value || fieldEnd(value) + 4 > end) return null;
  const headerCount = readLength(source, fieldEnd(value));
  const headersAt = fieldEnd(value) + 4;
  if (headerCount > headerLimit || headerCount * 8 > end - headersAt) return null;
  let at = headersAt;
  for (let n = 0; n < headerCount * 2; n++) {
    const field = readField(source, at, end);
    if (!field) return null;
    at = fieldEnd(field);
  }
  return {
    position,
    bytes: end - position,
    offset: fixedFields.u64(payloadAt),
    timestamp: fixedFields.u64(payloadAt + 8),
    key: (fixedFields.u8(payloadAt + 16) & FLAG_HAS_KEY) === 0 ? null : key,
    value,
    headerCount,
    headersAt,
    fieldsEnd: at,
  };
}

/** The headers of a record that was read from this source. */
export function* storedHeaders(
  source: ByteSource,
  { headersAt, headerCount, fieldsEnd }: StoredRecord,
): Generator<StoredHeader> {
  let at = headersAt;
  for (let n = 0; n < headerCount; n++) {
    const key = readField(source, at, fieldsEnd);
    const value = key && readField(source, fieldEnd(key), fieldsEnd);
    if (!key || !value) return;
    yield { key, value };
    at = fieldEnd(value);
  }
}

/** Chunk size for reading a field. */
export const PIECE_BYTES = 48 * 1024;

/** Reads a field in chunks. All but the last are a multiple of 3 bytes, as Base64 requires. */
export function* fieldPieces(source: ByteSource, field: StoredField): Generator<Uint8Array> {
  const end = fieldEnd(field);
  for (let at = field.position; at < end; at += PIECE_BYTES) {
    yield readBytes(source, at, Math.min(PIECE_BYTES, end - at));
  }
}

function fieldEnd({ position, length }: StoredField): number {
  return position + length;
}

function readField(source: ByteSource, at: number, end: number): StoredField | null {
  if (at + 4 > end) return null;
  const length = readLength(source, at);
  return at + 4 + length <= end ? { position: at + 4, length } : null;
}

function readLength(source: ByteSource, at: number): number {
  return source instanceof LoadedBytes ? source.u32(at) : readU32(readBytes(source, at, 4), 0);
}
