/* Searches a log file for a batch that a newer server wrote. See `format/newer-data.ts`. */
import type { Interruptible } from '../../basics/interruptible.js';
import { readU64 } from '../frame/frame-header.js';
import type { ByteSource } from '../scan/byte-source.js';
import { SlidingWindow } from '../scan/sliding-window.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  parseBatchHead,
  parseNewerHead,
  readBatchHead,
} from './batch-head.js';
import { BatchSearch } from './find-batches.js';
import { MAX_RECORDS_PER_BYTE } from './placed-batches.js';

const WINDOW_BYTES = 256 * 1024;

/** A position at which a frame must start. */
export interface FrameBoundary {
  readonly position: number;
  /** The offset that is expected there; `null` if it is unknown. */
  readonly offset: bigint | null;
}

/** Describes the first intact newer batch at or after `start`; `null` if there is none. Yields the current position. */
export function* findNewerBatch(
  source: ByteSource,
  start: FrameBoundary,
): Interruptible<string | null> {
  const search = new BatchSearch(source);
  const window = new SlidingWindow(source, Buffer.allocUnsafe(Math.min(WINDOW_BYTES, source.size)));
  let boundary = start;

  for (let { position } = start; position + BATCH_HEADER_BYTES < source.size;) {
    const leftBytes = source.size - position;
    const bytes = window.from(position, Math.min(leftBytes, BATCH_FRONT_BYTES));
    const at = bytes.indexOf(BATCH_MAGIC);
    if (at !== 0) {
      position += at < 0 ? bytes.length - 1 : at;
      if (at < 0) yield position;
      continue;
    }

    const newer = parseNewerHead(bytes, leftBytes);
    const isNewer =
      newer !== null &&
      canFollow(boundary, position, readU64(bytes, BATCH_MAGIC.length)) &&
      search.checksumMatches(position, newer);
    if (isNewer) return `the batch at byte ${position} has ${newer.field}`;

    const next = endOfKnownBatch(source, search, position, bytes);
    boundary = next ?? boundary;
    position = next ? next.position : position + 1;
    if (next) yield position;
  }
  return null;
}

/**
 * After corruption, the bytes of a value can pass for a frame, so the offset must fit too. Example: a topic stores
 * copies of another cluster's files, and the write of such a record is torn.
 */
function canFollow(boundary: FrameBoundary, position: number, offset: bigint): boolean {
  if (position === boundary.position || boundary.offset === null) return true;
  const skippedRecords = offset - boundary.offset;
  return (
    skippedRecords >= 0n && skippedRecords <= (position - boundary.position) * MAX_RECORDS_PER_BYTE
  );
}

/** Returns `null` unless a complete known batch starts at `position`. A successor that continues its offsets saves the checksum. */
function endOfKnownBatch(
  source: ByteSource,
  search: BatchSearch,
  position: number,
  front: Buffer,
): FrameBoundary | null {
  const head = parseBatchHead(front, source.size - position);
  if (typeof head === 'string' || head.fault) return null;

  const end = { position: position + head.bytes, offset: head.offset + BigInt(head.records) };
  const isContinued = readBatchHead(source, end.position)?.offset === end.offset;
  return isContinued || search.checksumMatches(position, head) ? end : null;
}
