import { readU32 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES, decodePayload } from '../frame/frame.js';
import { frameBatch, type BatchHead, type Codec } from './batch-head.js';
import { encodeEntry, parseEntries, type Entries } from './entries.js';

export interface Packing {
  readonly codec: Codec;
  /** Maximum number of records per batch. */
  readonly batchRecords: number;
}

/** Target batch size, far below the server's limit. */
const BATCH_BYTES = 1024 * 1024;
const PLAIN: Packing = { codec: 'none', batchRecords: 1000 };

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
  const rest =
    skippedRecords === 0 ? bytes : bytes.subarray(firstEntries(bytes, skippedRecords).bytes.length);
  return batchOf(head.offset + BigInt(skippedRecords), rest, head.codec, records);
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
