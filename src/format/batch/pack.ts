import { readU32, readU64 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES, decodePayload } from '../frame/frame.js';
import { BATCH_MAGIC, frameBatch, type BatchHead, type Codec } from './batch-head.js';
import {
  decodeBatch,
  encodeEntry,
  entriesAsFrames,
  parseEntries,
  type DecodedBatch,
  type Entries,
} from './entries.js';

export interface Packing {
  readonly codec: Codec;
  /** Maximum number of records per batch. */
  readonly batchRecords: number;
}

/** How a rewritten file stores its records. */
export interface BatchEncoding {
  /** The codec of new batches. */
  readonly codec: Codec;
  /** Offsets whose entries get the tombstone flag. */
  readonly tombstones: readonly bigint[];
}

/** Target batch size, far below the server's limit. */
const BATCH_BYTES = 1024 * 1024;
/** A compressed batch with at least this many bytes of entries gains little from merging. */
const LARGE_BATCH_BYTES = 16 * 1024;
const TOMBSTONE = 1;
export const PLAIN: Packing = { codec: 'none', batchRecords: 1000 };

/**
 * Packs record frames into batches. The input may be split into chunks anywhere. A jump in the
 * offsets starts a new batch.
 */
export function* packBatches(
  pieces: Iterable<Uint8Array>,
  { codec, batchRecords }: Packing = PLAIN,
): Generator<Buffer> {
  let entries: Buffer[] = [];
  let bytes = 0;
  let offset = 0n;
  for (const frame of reassembleFrames(pieces)) {
    const record = decodePayload(frame.subarray(FRAME_HEADER_BYTES));
    if (!record) throw new RangeError('cannot pack a malformed frame');
    const isFull = entries.length === batchRecords || bytes + frame.length > BATCH_BYTES;
    if (isFull || record.offset !== offset + BigInt(entries.length)) {
      if (entries.length > 0) yield batchOf(offset, Buffer.concat(entries), codec);
      [entries, bytes, offset] = [[], 0, record.offset];
    }
    entries.push(encodeEntry(record));
    bytes += frame.length;
  }
  if (entries.length > 0) yield batchOf(offset, Buffer.concat(entries), codec);
}

/**
 * Builds a batch with the same codec from consecutive records of another batch.
 * @param skippedRecords number of leading records to drop.
 */
export function sliceBatch(
  { bytes }: Entries,
  head: BatchHead,
  skippedRecords: number,
  records: number,
): Buffer {
  const offset = head.offset + BigInt(skippedRecords);
  return batchOf(offset, skipEntries(bytes, skippedRecords), head.codec, records);
}

/** Extracts records of an intact batch into a new batch. Returns `frame` if all are selected. */
export function partOfBatch(frame: Uint8Array, first: bigint, records: number): Uint8Array {
  const { head, entries } = decodeIntact(frame);
  if (records === head.records) return frame;
  return sliceBatch(entries, head, Number(first - head.offset), records);
}

/** Returns records of an intact batch as record frames. */
export function framesOfBatch(frame: Uint8Array, first: bigint, records: number): Buffer {
  return entriesAsFrames(entriesOfBatch(frame, first, records), first);
}

/** Yields each record of an intact batch as a record frame, from the offset `first` onward. */
export function recordFramesOf(frame: Uint8Array, first: bigint): Generator<Buffer> {
  return reassembleFrames([framesOfBatch(frame, first, Infinity)]);
}

export function tombstonesOfBatch(frame: Uint8Array, first: bigint, records: number): bigint[] {
  return tombstonesIn(entriesOfBatch(frame, first, records), first);
}

/** The offsets of the entries that have the tombstone flag. */
export function tombstonesIn({ bytes }: Entries, first: bigint): bigint[] {
  const offsets: bigint[] = [];
  parseEntries(bytes, Infinity, (at, record) => {
    if (bytes[at] === TOMBSTONE) offsets.push(first + BigInt(record));
  });
  return offsets;
}

/** Sets the tombstone flag at the given offsets. Re-encodes only batches that lack a flag. */
export function* withTombstones(
  frames: Iterable<Uint8Array>,
  offsets: ReadonlySet<bigint>,
): Generator<Uint8Array> {
  if (offsets.size === 0) {
    yield* frames;
    return;
  }
  for (const frame of frames) {
    const { head, entries } = decodeIntact(frame);
    const flagged = Buffer.from(entries.bytes);
    parseEntries(entries.bytes, Infinity, (at, record) => {
      if (offsets.has(head.offset + BigInt(record))) flagged[at] = TOMBSTONE;
    });
    yield flagged.equals(entries.bytes) ? frame : batchOf(head.offset, flagged, head.codec);
  }
}

/** Merges consecutive batches and compresses them. Large compressed batches are reused. */
export function* repackBatches(frames: Iterable<Uint8Array>): Generator<Uint8Array> {
  let pending: Buffer[] = [];
  let bytes = 0;
  let offset = 0n;
  for (const frame of frames) {
    const { head, entries } = decodeIntact(frame);
    const isReused = head.codec === 'zstd' && head.entriesBytes >= LARGE_BATCH_BYTES;
    if (pending.length > 0 && (isReused || bytes + head.entriesBytes > BATCH_BYTES)) {
      yield batchOf(offset, Buffer.concat(pending), 'zstd');
      [pending, bytes] = [[], 0];
    }
    if (isReused) {
      yield frame;
      continue;
    }
    if (pending.length === 0) offset = head.offset;
    pending.push(entries.bytes);
    bytes += head.entriesBytes;
  }
  if (pending.length > 0) yield batchOf(offset, Buffer.concat(pending), 'zstd');
}

function decodeIntact(frame: Uint8Array): DecodedBatch {
  const batch = decodeBatch(frame, readU64(frame, BATCH_MAGIC.length));
  if (!batch) throw new RangeError('a previously validated batch is malformed');
  return batch;
}

function entriesOfBatch(frame: Uint8Array, first: bigint, records: number): Entries {
  const { head, entries } = decodeIntact(frame);
  return firstEntries(skipEntries(entries.bytes, Number(first - head.offset)), records);
}

function skipEntries(bytes: Buffer, records: number): Buffer {
  return records === 0 ? bytes : bytes.subarray(firstEntries(bytes, records).bytes.length);
}

function batchOf(offset: bigint, bytes: Buffer, codec: Codec, records = Infinity): Buffer {
  const entries = firstEntries(bytes, records);
  return frameBatch(offset, entries.bytes, entries, codec);
}

function firstEntries(bytes: Buffer, records: number): Entries {
  const entries = parseEntries(bytes, records);
  if (!entries) throw new RangeError('previously validated batch entries are malformed');
  return entries;
}

function* reassembleFrames(pieces: Iterable<Uint8Array>): Generator<Buffer> {
  let queue: Buffer[] = [];
  let missingBytes = FRAME_HEADER_BYTES;
  for (const piece of pieces) {
    queue.push(Buffer.from(piece));
    missingBytes -= piece.length;
    if (missingBytes > 0) continue;
    let rest = Buffer.concat(queue);
    // If the length field is incomplete, this is a lower bound.
    const frameBytes = (): number => FRAME_HEADER_BYTES + readU32(rest, 2);
    for (; frameBytes() <= rest.length; rest = rest.subarray(frameBytes()))
      yield rest.subarray(0, frameBytes());
    queue = [rest];
    missingBytes = frameBytes() - rest.length;
  }
}
