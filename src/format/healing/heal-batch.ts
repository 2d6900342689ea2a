/*
 * Corrects a single flipped bit in a stored batch frame. The frame's checksum locates the bit. The
 * checksum of the decompressed entries then confirms the correction.
 */
import { differInOneBit } from '../../basics/bigints.js';
import { itemAt } from '../../basics/lists.js';
import {
  BATCH_CHECKSUM_AT,
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_AT,
  BATCH_MAGIC,
  declaredSizes,
  expectedHeader,
  readBatchHead,
  type BatchHead,
} from '../batch/batch-head.js';
import { decodeBatch } from '../batch/entries.js';
import { readBatch } from '../batch/record-view.js';
import { crc32 } from '../frame/crc32.js';
import { readU32, readU64 } from '../frame/frame-header.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { bitsSet, isOneBit, type BitFlip } from './heal-bits.js';
import { bitsOfSyndrome, type BitPlace } from './syndrome.js';

/** The largest frame to heal or splice: the server's default limit for a batch. */
export const MAX_RECONSTRUCTED_BATCH_BYTES = BATCH_FRONT_BYTES + 16 * 1024 * 1024;
/**
 * Both checksums use the same polynomial, so an error in an uncompressed payload that passes one
 * also passes the other. Only a size limit bounds that risk.
 */
const MAX_PLAIN_PAYLOAD_BYTES = 128 * 1024;

export interface HealedBatch {
  readonly frame: Buffer;
  readonly head: BatchHead;
  /** `null` if the batch was already intact. */
  readonly flip: BitFlip | null;
}

/**
 * Returns the batch at `position` if it is intact, or if exactly one correction makes it intact.
 * Never corrects the base offset: see `healBatchOffset`.
 */
export function healBatch(
  source: ByteSource,
  position: number,
  offset: bigint,
): HealedBatch | null {
  const leftBytes = source.size - position;
  if (leftBytes < BATCH_FRONT_BYTES) return null;
  const front = readBytes(source, position, BATCH_FRONT_BYTES);
  if (readU64(front, BATCH_MAGIC.length) !== offset) return null;
  const results: HealedBatch[] = [];
  for (const bytes of declaredSizes(front)) {
    if (bytes > Math.min(leftBytes, MAX_RECONSTRUCTED_BATCH_BYTES)) continue;
    const stored = Buffer.from(readBytes(source, position, bytes));
    const intact = decodeBatch(stored, offset);
    if (intact) return { frame: stored, head: intact.head, flip: null };
    for (const { at, bit } of candidateBits(stored, offset)) {
      const frame = Buffer.from(stored);
      frame[at] = itemAt(frame, at) ^ (1 << bit);
      const head = decodeBatch(frame, offset)?.head;
      if (!head) continue;
      const isUnconfirmed = head.codec === 'none' && at >= BATCH_FRONT_BYTES;
      if (isUnconfirmed && head.entriesBytes > MAX_PLAIN_PAYLOAD_BYTES) continue;
      results.push({ frame, head, flip: { field: fieldAt(at), position: position + at, bit } });
    }
  }
  return results.length === 1 ? itemAt(results, 0) : null;
}

export interface MovedBatch extends HealedBatch {
  readonly flip: BitFlip;
  /** The base offset before the correction. */
  readonly storedOffset: bigint;
}

/**
 * Corrects one flipped bit in the base offset of an otherwise intact batch. No checksum covers that
 * field, so the caller must confirm that the batch belongs at `offset`.
 */
export function healBatchOffset(
  source: ByteSource,
  position: number,
  offset: bigint,
): MovedBatch | null {
  const stored = readBatchHead(source, position);
  if (!stored || stored.fault || stored.bytes > MAX_RECONSTRUCTED_BATCH_BYTES) return null;
  const batch = differInOneBit(stored.offset, offset) && readBatch(source, position, offset);
  if (!batch) return null;
  const bitIndex = (stored.offset ^ offset).toString(2).length - 1;
  // The offset is big-endian and ends at the checksum.
  const at = BATCH_CHECKSUM_AT - 1 - (bitIndex >> 3);
  // Report the field as `payload`, which is where a record frame stores its offset.
  const flip = { field: 'payload', position: position + at, bit: bitIndex & 7 } as const;
  return { frame: batch.frame, head: batch.head, flip, storedOffset: stored.offset };
}

function* candidateBits(frame: Buffer, offset: bigint): Generator<BitPlace> {
  const headerBits = expectedHeader(offset, frame.length).flatMap((byte, at) =>
    byte === null ? [] : [...bitsSet(byte ^ itemAt(frame, at), at, 1)],
  );
  if (headerBits.length === 1) yield* headerBits;
  if (headerBits.length > 0) return;
  const body = frame.subarray(BATCH_HEADER_BYTES);
  const syndrome = (crc32(body) ^ readU32(frame, BATCH_CHECKSUM_AT)) >>> 0;
  if (isOneBit(syndrome)) yield* bitsSet(syndrome, BATCH_CHECKSUM_AT, 4);
  for (const { at, bit } of bitsOfSyndrome(syndrome, body.length))
    yield { at: BATCH_HEADER_BYTES + at, bit };
}

function fieldAt(at: number): BitFlip['field'] {
  if (at < BATCH_CHECKSUM_AT) return 'magic';
  if (at < BATCH_LENGTH_AT) return 'crc';
  return at < BATCH_HEADER_BYTES ? 'length' : 'payload';
}
