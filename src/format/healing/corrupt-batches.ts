/*
 * Counts the records of corrupt batches from their headers. A count that is too high is not detected, and the total
 * omits a batch whose header is destroyed, and all later ones. `diagnose` lists the counted offsets as `truncated`
 * in JSON, and includes them in `lost_records`.
 */
import { differInOneBit } from '../../basics/bigints.js';
import { BATCH_FRONT_BYTES, parseBatchHead, type BatchHead } from '../batch/batch-head.js';
import { hasPlausibleSizes } from '../batch/entries.js';
import { readBytes, type ByteSource } from '../scan/byte-source.js';
import { healBatch, type HealedBatch } from './heal-batch.js';
import { itemAt } from '../../basics/lists.js';

/** The extent of one batch in a corrupt region. */
export interface CorruptBatch {
  readonly offset: bigint;
  /** Unverified, unless the batch was healed. */
  readonly records: number;
  readonly bytes: number;
  readonly healed: HealedBatch | null;
}

/** Reads the header of a corrupt or truncated batch. Returns `null` unless it is plausible. */
export function plausibleHead(source: ByteSource, position: number): BatchHead | null {
  if (position + BATCH_FRONT_BYTES > source.size) return null;
  const head = parseBatchHead(readBytes(source, position, BATCH_FRONT_BYTES), Infinity);
  return typeof head !== 'string' && head.records > 0 && hasPlausibleSizes(head) ? head : null;
}

/** How much larger a record frame is than its entry, if the record has no headers. */
const FRAME_OVERHEAD = { withKey: 17, withoutKey: 21 };

/**
 * Checks a corrupt batch's count against its sizes. Headers reduce the overhead, so only a count that
 * is too low can be recognized.
 *
 * @returns the count, corrected if exactly one flipped bit explains it; `null` if it is unknown.
 */
function plausibleCount({ records, logicalBytes, entriesBytes }: BatchHead): number | null {
  const overhead = logicalBytes - entriesBytes;
  const isEnough = (count: number): boolean => count * FRAME_OVERHEAD.withoutKey >= overhead;
  if (isEnough(records)) return records;
  const counts = Array.from({ length: 32 }, (_, bit) => (records | (1 << bit)) >>> 0).filter(
    (count) => isEnough(count) && count * FRAME_OVERHEAD.withKey <= overhead,
  );
  return counts.length === 1 ? itemAt(counts, 0) : null;
}

/**
 * Follows the batches from `position`, where `offset` is expected, for as long as their headers can
 * be read or healed.
 */
export function* followBatches(
  source: ByteSource,
  position: number,
  offset: bigint,
): Generator<CorruptBatch> {
  for (;;) {
    const healed = healBatch(source, position, offset);
    const head = healed?.head ?? plausibleHead(source, position);
    const records = head && (healed ? head.records : plausibleCount(head));
    if (!head || records === null) return;
    // An offset with more than one wrong bit belongs to a misdirected write.
    if (head.offset !== offset && !differInOneBit(head.offset, offset)) return;
    yield { offset, records, bytes: head.bytes, healed };
    position += head.bytes;
    offset += BigInt(records);
  }
}
