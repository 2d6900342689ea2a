import { readU32 } from '../frame/frame-header.js';
import { FRAME_HEADER_BYTES, decodePayload } from '../frame/frame.js';
import { frameBatch, type BatchHead, type Codec } from './batch-head.js';
import { encodeEntry, parseEntries, type Entries } from './entries.js';

export interface Packing {
  readonly codec: Codec;
  /** Records in a batch, at most. */
  readonly batchRecords: number;
}

/** A batch ends once it has so many bytes: far below what a node accepts. */
const BATCH_BYTES = 1024 * 1024;
const PLAIN: Packing = { codec: 'none', batchRecords: 1000 };

/** Makes batches of whole record frames, which may come in any pieces. A batch ends where offsets do not follow each other. */
export function* packBatches(
  pieces: Iterable<Uint8Array>,
  { codec, batchRecords }: Packing = PLAIN,
): Generator<Buffer> {
  let entries: Buffer[] = [];
  let bytes = 0;
  let offset = 0n;
  for (const frame of wholeFrames(pieces)) {
    const record = decodePayload(frame.subarray(FRAME_HEADER_BYTES));
    if (!record) throw new RangeError('a frame that does not parse cannot be packed');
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
 * Some records of a batch, as a batch of the same codec.
 *
 * @param skippedRecords records in front of the first one that stays.
 */
export function cutBatch(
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
  if (!entries) throw new RangeError('entries that were read before are malformed');
  return entries;
}

function* wholeFrames(pieces: Iterable<Uint8Array>): Generator<Buffer> {
  let queue: Buffer[] = [];
  let missingBytes = FRAME_HEADER_BYTES;
  for (const piece of pieces) {
    queue.push(Buffer.from(piece));
    missingBytes -= piece.length;
    if (missingBytes > 0) continue;
    let rest = Buffer.concat(queue);
    // Of a length that is not all there, the least that it can be.
    const frameBytes = (): number => FRAME_HEADER_BYTES + readU32(rest, 2);
    for (; frameBytes() <= rest.length; rest = rest.subarray(frameBytes()))
      yield rest.subarray(0, frameBytes());
    queue = [rest];
    missingBytes = frameBytes() - rest.length;
  }
}
