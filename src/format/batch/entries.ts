import { isError } from '../../basics/realms.js';
import { crc32OfSuffix } from '../frame/crc32-combine.js';
import { crc32 } from '../frame/crc32.js';
import {
  FRAME_HEADER_BYTES,
  KEY_LENGTH_AT,
  MAGIC,
  MIN_FRAME_BYTES,
  type SegmentRecord,
} from '../frame/frame.js';
import type { StoredRecord } from '../frame/stored-record.js';
import { STAMP_NAME_BYTES } from '../sidecar/expiry-stamps.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  parseBatchHead,
  type BatchContent,
  type BatchHead,
} from './batch-head.js';
import { inflate } from './zstd.js';

/*
 * The decompressed payload of a batch contains one entry per record:
 *
 *   flags u8 (1: tombstone) | key | value length u32 | value | timestamp u64 |
 *   header count u32 | count x ( name | value )
 *
 * Keys, header names and header values are optional: `0` if absent, else `1 | length u32 | bytes`.
 */

const MAX_ENTRIES_BYTES = 256 * 1024 * 1024;
export const MIN_ENTRY_BYTES = 18;
/** Maximum zstd compression ratio: four bytes expand to at most 128 KiB. */
const MAX_COMPRESSION_RATIO = 32_768;

/** Checks that the declared sizes are plausible. Call before allocating memory for them. */
export function hasPlausibleSizes({
  bytes,
  codec,
  records,
  entriesBytes,
  logicalBytes,
}: BatchHead): boolean {
  const capacity = (bytes - BATCH_FRONT_BYTES) * (codec === 'zstd' ? MAX_COMPRESSION_RATIO : 1);
  return (
    entriesBytes <= Math.min(capacity, MAX_ENTRIES_BYTES) &&
    records * MIN_ENTRY_BYTES <= entriesBytes &&
    records * MIN_FRAME_BYTES <= logicalBytes &&
    // The worst case is an empty header: 2 bytes in an entry, 8 in a record frame.
    logicalBytes <= 4 * entriesBytes
  );
}

/** Well-formed entries and their totals. */
export interface Entries extends BatchContent {
  readonly bytes: Buffer;
  /** Some record has no key and a value under 8 bytes, so it may be a placeholder. */
  readonly hasEmpty: boolean;
  /** Some header name has the length of an expiry stamp's. */
  readonly mayHaveStamps: boolean;
}

/**
 * Decodes the entries of a batch whose checksum has been verified. Returns `null` if they are
 * malformed or disagree with `head`.
 */
export function decodeEntries(frame: Buffer, head: BatchHead): Entries | null {
  if (!hasPlausibleSizes(head)) return null;
  const payload = frame.subarray(BATCH_FRONT_BYTES);
  const bytes = head.codec === 'zstd' ? inflate(payload, head.entriesBytes) : payload;
  if (bytes?.length !== head.entriesBytes) return null;
  const fixedFields = frame.subarray(BATCH_HEADER_BYTES, BATCH_FRONT_BYTES);
  const checksum =
    bytes === payload
      ? crc32OfSuffix(head.checksum, crc32(fixedFields), payload.length)
      : crc32(bytes);
  const entries = checksum === head.entriesChecksum ? parseEntries(bytes) : null;
  const matchesHead =
    entries?.records === head.records &&
    entries.logicalBytes === head.logicalBytes &&
    entries.firstTimestamp === head.firstTimestamp &&
    entries.greatestTimestamp === head.greatestTimestamp;
  return matchesHead ? entries : null;
}

export interface DecodedBatch {
  readonly frame: Buffer;
  readonly head: BatchHead;
  readonly entries: Entries;
}

/** Returns `null` unless the bytes are exactly one batch at `offset` that passes both checksums. */
export function decodeBatch(bytes: Uint8Array, offset: bigint): DecodedBatch | null {
  const frame = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const head = parseBatchHead(frame, frame.length);
  if (typeof head === 'string' || head.fault) return null;
  if (head.bytes !== frame.length || head.offset !== offset) return null;
  if (crc32(frame.subarray(BATCH_HEADER_BYTES)) !== head.checksum) return null;
  const entries = decodeEntries(frame, head);
  return entries && { frame, head, entries };
}

/**
 * Parses entries up to the record limit. Returns `null` if they are malformed or there are none.
 * @param onEntry called with the position of each entry's flags, and the entry's index.
 */
export function parseEntries(
  bytes: Buffer,
  maxRecords = Infinity,
  onEntry?: (at: number, record: number) => void,
): Entries | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  let at = 0;
  let records = 0;
  let logicalBytes = 0;
  let hasEmpty = false;
  let mayHaveStamps = false;
  let firstTimeAt = 0;
  let greatestTimeAt = 0;
  try {
    for (; at < bytes.length && records < maxRecords; records++) {
      if (view.getUint8(at) > 1) return null;
      onEntry?.(at, records);
      const keyBytes = optionalFieldLength(view, at + 1);
      at += keyBytes < 0 ? 2 : 6 + keyBytes;
      const valueBytes = view.getUint32(at);
      at += 4 + valueBytes;
      hasEmpty ||= keyBytes < 0 && valueBytes < 8;
      logicalBytes += MIN_FRAME_BYTES + Math.max(0, keyBytes) + valueBytes;
      if (records === 0) firstTimeAt = greatestTimeAt = at;
      else if (isGreater(view, at, greatestTimeAt)) greatestTimeAt = at;
      at += 12;
      for (let texts = 2 * view.getUint32(at - 4); texts > 0; texts--) {
        const length = optionalFieldLength(view, at);
        at += length < 0 ? 1 : 5 + length;
        logicalBytes += 4 + Math.max(0, length);
        mayHaveStamps ||= length === STAMP_NAME_BYTES && texts % 2 === 0;
      }
    }
  } catch (error) {
    if (isError(error, 'RangeError')) return null;
    throw error;
  }
  if (at > bytes.length || records === 0) return null;
  return {
    bytes: bytes.subarray(0, at),
    hasEmpty,
    mayHaveStamps,
    records,
    logicalBytes,
    firstTimestamp: view.getBigUint64(firstTimeAt),
    greatestTimestamp: view.getBigUint64(greatestTimeAt),
  };
}

/** Whether any entry passes `test`. The key's position is relative to the entries' bytes. */
export function someEntry(
  { bytes }: Entries,
  test: (entry: Pick<StoredRecord, 'key' | 'timestamp'>) => boolean,
): boolean {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = 0; at < bytes.length;) {
    const keyBytes = optionalFieldLength(view, at + 1);
    const key = keyBytes < 0 ? null : { position: at + 6, length: keyBytes };
    at += keyBytes < 0 ? 2 : 6 + keyBytes;
    at += 4 + view.getUint32(at);
    if (test({ key, timestamp: view.getBigUint64(at) })) return true;
    at += 12;
    for (let texts = 2 * view.getUint32(at - 4); texts > 0; texts--) {
      const length = optionalFieldLength(view, at);
      at += length < 0 ? 1 : 5 + length;
    }
  }
  return false;
}

/**
 * Returns the length of an optional field, or -1 if it is absent.
 * @throws RangeError if the field is malformed.
 */
function optionalFieldLength(view: DataView, at: number): number {
  const mark = view.getUint8(at);
  if (mark > 1) throw new RangeError('invalid presence flag in a batch entry');
  return mark === 0 ? -1 : view.getUint32(at + 1);
}

function isGreater(view: DataView, at: number, other: number): boolean {
  const high = view.getUint32(at) - view.getUint32(other);
  return high === 0 ? view.getUint32(at + 4) > view.getUint32(other + 4) : high > 0;
}

/**
 * Re-encodes entries as record frames. Drops the tombstone flag, which can differ between healthy
 * replicas.
 */
export function entriesAsFrames({ bytes, logicalBytes }: Entries, offset: bigint): Buffer {
  // Input and output share a buffer, so fields can be copied without allocating a view for each.
  const memory = Buffer.alloc(logicalBytes + bytes.length);
  memory.set(bytes, logicalBytes);
  const { buffer } = memory;
  const view = new DataView(buffer);
  let at = logicalBytes;
  let end = 0;
  const copyField = (): void => {
    const length = 4 + view.getUint32(at);
    memory.copyWithin(end, at, at + length);
    at += length;
    end += length;
  };
  const copyText = (): void => {
    if (memory[at++] === 1) copyField();
    else end += 4;
  };
  for (let next = offset; at < memory.length; next++) {
    const start = end;
    const payload = start + FRAME_HEADER_BYTES;
    end = payload + KEY_LENGTH_AT;
    view.setUint8(end - 1, view.getUint8(++at));
    copyText();
    copyField();
    view.setBigUint64(payload, next);
    view.setBigUint64(payload + 8, view.getBigUint64(at));
    const headers = view.getUint32(at + 8);
    view.setUint32(end, headers);
    at += 12;
    end += 4;
    for (let texts = 2 * headers; texts > 0; texts--) copyText();
    view.setUint16(start, MAGIC);
    view.setUint32(start + 2, end - payload);
    view.setUint32(start + 6, crc32(new Uint8Array(buffer, payload, end - payload)));
  }
  return memory.subarray(0, logicalBytes);
}

const ZERO = Uint8Array.of(0);
const ONE = Uint8Array.of(1);

export function encodeEntry({ key, value, timestamp, headers }: SegmentRecord): Buffer {
  const field = (bytes: Uint8Array): Uint8Array[] => {
    const length = Buffer.allocUnsafe(4);
    length.writeUInt32BE(bytes.length);
    return [length, bytes];
  };
  const text = (bytes: Uint8Array | null): Uint8Array[] =>
    bytes ? [ONE, ...field(bytes)] : [ZERO];
  const fixedFields = Buffer.allocUnsafe(12);
  fixedFields.writeUInt32BE(headers.length, fixedFields.writeBigUInt64BE(timestamp));
  const texts = headers.flatMap((header) => [...text(header.key), ...text(header.value)]);
  return Buffer.concat([ZERO, ...text(key), ...field(value), fixedFields, ...texts]);
}
