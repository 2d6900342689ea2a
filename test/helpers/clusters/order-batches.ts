import { frameBatch, type Codec } from '../../../src/format/batch/batch-head.js';
import { encodeEntry, parseEntries } from '../../../src/format/batch/entries.js';
import { encodeFrame, type SegmentRecord } from '../../../src/format/frame/frame.js';

export interface BatchOptions {
  readonly codec?: Codec;
  readonly isTombstone?: (offset: number) => boolean;
  /** Batches with different statuses have different records. */
  readonly status?: string;
}

function orders(first: number, end: number, status = 'shipped'): SegmentRecord[] {
  return Array.from({ length: end - first }, (_, n) => ({
    offset: BigInt(first + n),
    timestamp: BigInt(1_700_000_000_000 + first + n),
    key: Buffer.from('k'),
    value: Buffer.from(
      JSON.stringify({
        order: first + n,
        status,
        currency: 'EUR',
        amount: ((first + n) * 7919) % 1000,
      }),
    ),
    headers: [],
  }));
}

/** Compressible records as record frames. */
export function orderFrames(first: number, end: number): Buffer {
  return Buffer.concat(orders(first, end).map((record) => encodeFrame(record)));
}

/** The same records as one batch, compressed by default. */
export function orderBatch(first: number, end: number, options: BatchOptions = {}): Buffer {
  const { codec = 'zstd', isTombstone, status } = options;
  const bytes = Buffer.concat(
    orders(first, end, status).map((record, n) =>
      encodeEntry(record).fill(Number(isTombstone?.(first + n) === true), 0, 1),
    ),
  );
  const entries = parseEntries(bytes);
  if (!entries) throw new RangeError('a batch needs at least one record');
  return frameBatch(BigInt(first), bytes, entries, codec);
}

export function flipBit(bytes: Buffer, at: number, bit = 0): Buffer {
  return Buffer.from(bytes).fill(bytes.readUInt8(at) ^ (1 << bit), at, at + 1);
}

/** A corrupt zstd frame that declares 97 bytes, on which a decoder without libzstd's checks loops forever. */
export const ENDLESS_ZSTD_FRAME = Buffer.from(
  '28b52ffd2061ed000042420508f03bffc728934c328b902197912ed67d2c83e003010094049e',
  'hex',
);
