/* Reads what is left of the frame headers in the corrupt bytes between two runs. */
import {
  BATCH_COUNT_AT,
  BATCH_FRONT_BYTES,
  impliedSizes,
  readBatchHead,
} from '../../format/batch/batch-head.js';
import type { FormatName } from '../../format/frame-format.js';
import { HEADER_LIMIT } from '../../format/frame/damaged-record.js';
import { readU32, readU64, startsWithMagic } from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES, TIMESTAMP_AT } from '../../format/frame/frame.js';
import { readStoredRecord } from '../../format/frame/stored-record.js';
import { isAllZero, readBytes, type ByteSource } from '../../format/scan/byte-source.js';

/** A record boundary: a position in a file, and the offset of the record that starts there. */
export interface Boundary {
  readonly position: number;
  readonly offset: bigint;
}

/**
 * - `connected`: length fields lead exactly across the gap
 * - `contradicted`: surviving headers put the next record at another position
 * - `blank`: the gap is all zeros
 * - `unwritten`: zeros start at a record boundary, as in preallocated space, and a fragment follows
 * - `unknown`: none of these
 */
export type GapEvidence = 'connected' | 'contradicted' | 'blank' | 'unwritten' | 'unknown';

interface Header {
  readonly bytes: number;
  readonly records: number;
  /** It has its magic and the expected offset, so its length is probably right too. */
  readonly isIntact: boolean;
}

const CHUNK_BYTES = 4096;

/** Positions are those of the stored file. */
export function examineGap(
  source: ByteSource,
  format: FormatName,
  from: Boundary,
  to: Boundary,
): GapEvidence {
  const minimum = format === 'batch' ? BATCH_FRONT_BYTES : MIN_FRAME_BYTES;
  let cursor = from;
  let trusted = from;
  while (cursor.offset < to.offset && cursor.position + TIMESTAMP_AT <= to.position) {
    const header = (format === 'batch' ? batchHeader : recordHeader)(source, cursor, to);
    if (!header || header.bytes < minimum) break;
    const isTrusted =
      trusted === cursor && header.isIntact && cursor.position + header.bytes <= source.size;
    cursor = {
      position: cursor.position + header.bytes,
      offset: cursor.offset + BigInt(header.records),
    };
    if (isTrusted) trusted = cursor;
  }
  // No checksum covers a batch's record count once the batch is corrupt.
  const offsetsMatch = cursor.offset === to.offset || (format === 'batch' && cursor !== from);
  if (cursor.position === to.position && offsetsMatch) return 'connected';
  const records = Number(to.offset - trusted.offset);
  const gapBytes = to.position - trusted.position;
  if (trusted !== from && (records <= 0 || gapBytes < minimum * (format === 'batch' ? 1 : records)))
    return 'contradicted';
  const zeros = countZeros(source, trusted.position, to.position);
  if (zeros === gapBytes) return 'blank';
  // Zeros after a corrupt record are usually the rest of that corruption.
  return zeros >= (trusted === from ? FRAME_HEADER_BYTES : 2 * minimum) ? 'unwritten' : 'unknown';
}

/** A corrupt header still gives the batch's size if its count and either length lead to `to`. */
function batchHeader(
  source: ByteSource,
  { position, offset }: Boundary,
  to: Boundary,
): Header | null {
  const head = readBatchHead(source, position);
  if (head) return { bytes: head.bytes, records: head.records, isIntact: head.offset === offset };
  const [bytes, records] = [to.position - position, Number(to.offset - offset)];
  if (bytes < BATCH_FRONT_BYTES) return null;
  const front = readBytes(source, position, BATCH_FRONT_BYTES);
  return impliedSizes(front).includes(bytes) && readU32(front, BATCH_COUNT_AT) === records
    ? { bytes, records, isIntact: false }
    : null;
}

/**
 * Returns `null` if both the magic and the offset are wrong. The length lies between them, so it
 * was overwritten too, possibly by the value length of a foreign record.
 */
function recordHeader(
  source: ByteSource,
  { position, offset }: Boundary,
  to: Boundary,
): Header | null {
  const header = readBytes(source, position, TIMESTAMP_AT);
  const hasMagic = startsWithMagic(header);
  const hasOffset = readU64(header, FRAME_HEADER_BYTES) === offset;
  if (!hasMagic && !hasOffset) return null;
  const isIntact = hasMagic && hasOffset;
  const end = position + FRAME_HEADER_BYTES + readU32(header, 2);
  if (!isIntact || end === to.position) return { bytes: end - position, records: 1, isIntact };
  // If the length field itself is corrupt, the lengths of the key, value and headers replace it.
  const fieldsEnd = readStoredRecord(source, position, to.position, HEADER_LIMIT)?.fieldsEnd;
  const isReplaced = fieldsEnd !== undefined && startsWithMagic(readBytes(source, fieldsEnd, 2));
  return { bytes: (isReplaced ? fieldsEnd : end) - position, records: 1, isIntact };
}

function countZeros(source: ByteSource, from: number, end: number): number {
  for (let position = from; position < end; position += CHUNK_BYTES) {
    const piece = readBytes(source, position, Math.min(CHUNK_BYTES, end - position));
    if (!isAllZero(piece)) return position - from + piece.findIndex((byte) => byte !== 0);
  }
  return end - from;
}
