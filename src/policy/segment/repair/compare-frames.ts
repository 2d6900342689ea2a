/*
 * Compares a corrupt frame with intact records of the same offsets. The header of a corrupt frame often survives, and
 * its checksum still identifies the record. assess/uncovered-tails.ts has the overview.
 */
import { differInOneBit } from '../../../basics/bigints.js';
import {
  BATCH_CHECKSUM_AT,
  BATCH_ENTRIES_CHECKSUM_AT,
  BATCH_HEADER_BYTES,
  type BatchHead,
} from '../../../format/batch/batch-head.js';
import { encodeEntry } from '../../../format/batch/entries.js';
import { recordFramesOf } from '../../../format/batch/pack.js';
import { FORMATS } from '../../../format/frame-format.js';
import { crc32 } from '../../../format/frame/crc32.js';
import {
  frameChecksumMatches,
  offsetAt,
  readFrameHead,
  readU32,
  startsWithMagic,
} from '../../../format/frame/frame-header.js';
import {
  FRAME_HEADER_BYTES,
  decodePayload,
  type SegmentRecord,
} from '../../../format/frame/frame.js';
import { plausibleHead } from '../../../format/healing/corrupt-batches.js';
import {
  healBatch,
  MAX_RECONSTRUCTED_BATCH_BYTES,
  type HealedBatch,
} from '../../../format/healing/heal-batch.js';
import { healFrame } from '../../../format/healing/heal-bits.js';
import { readBytes, type ByteSource } from '../../../format/scan/byte-source.js';
import { writtenEnd } from '../../../format/scan/written-end.js';
import type { TailComparison } from '../model/evidence.js';
import type { FrameBoundary } from '../frame-runs/corrupt-regions.js';
import type { FramesFrom } from '../frame-runs/span-records.js';

/** The checksum is the last field of a record frame's header. */
const CHECKSUM_POSITION = FRAME_HEADER_BYTES - 4;

/** Compares the corrupt record frame at a boundary with an intact one. */
export function compareWithFrame(
  frame: Uint8Array,
  { source, position, offset }: FrameBoundary,
): TailComparison {
  const isSame = (from: number, to: number): boolean =>
    position + to <= source.size &&
    Buffer.compare(readBytes(source, position + from, to - from), frame.subarray(from, to)) === 0;

  // Either the checksum or the payload may be the corrupt part, so one of them is enough.
  if (isSame(CHECKSUM_POSITION, FRAME_HEADER_BYTES)) return 'agrees';
  if (isSame(FRAME_HEADER_BYTES, frame.length)) return 'agrees';

  // Both can be corrupt too. One flipped bit cannot change both, so a frame that can be reconstructed is another record.
  const healing = healFrame(source, { position, end: source.size, offset, records: null });
  if (healing.kind === 'healed') return 'differs';

  const checksum = survivingChecksum({ source, position, offset });
  const isOther = checksum !== null && isOtherChecksum(checksum, readU32(frame, CHECKSUM_POSITION));
  // A torn write was never acknowledged, so it contradicts nothing.
  return isOther && !FORMATS.record.isUnfinished(source, position) ? 'differs' : 'unknown';
}

/** The checksum is stored between the magic and the offset. If both are right, no corrupt region covers it. */
function survivingChecksum({ source, position, offset }: FrameBoundary): number | null {
  if (position + FRAME_HEADER_BYTES + 8 > source.size) return null;
  const header = readBytes(source, position, FRAME_HEADER_BYTES);
  if (!startsWithMagic(header) || offsetAt(source, position) !== offset) return null;

  // An intact frame that is in no run comes from a misdirected write.
  const head = readFrameHead(source, position);
  return head && frameChecksumMatches(source, head) ? null : readU32(header, CHECKSUM_POSITION);
}

/**
 * The checksums of two records almost never share three bytes, whereas an isolated fault changes only one. Zeros do not
 * count: a zeroed region can cover the checksum and leave the offset unchanged, because its first bytes are zero too.
 */
function isOtherChecksum(stored: number, expected: number): boolean {
  const isOtherByte = (shift: number): boolean => {
    const byte = (stored >>> shift) & 0xff;
    return byte !== 0 && byte !== ((expected >>> shift) & 0xff);
  };
  return [0, 8, 16, 24].filter(isOtherByte).length > 1;
}

/** Compares the corrupt batch at a boundary with known records, which may cover only a part of it. */
export function compareWithBatch(
  framesFrom: FramesFrom,
  { source, position, offset }: FrameBoundary,
): TailComparison {
  const healed = healBatch(source, position, offset);
  if (healed) return compareWithHealedBatch(framesFrom, healed);

  const head = plausibleHead(source, position);
  if (head?.offset !== offset) return 'unknown';
  const expected = framesFrom(offset).take(head.records).toArray();
  const comparison = compareWithBatchHead(expected, head, source, position);
  if (comparison !== 'differs') return comparison;

  const mayBeTorn = position + head.bytes > writtenEnd(source, position);
  return mayBeTorn && FORMATS.batch.isUnfinished(source, position) ? 'unknown' : 'differs';
}

/** Compares the corrupt batch at a boundary with an intact batch of the same offset. */
export function compareWithStoredBatch(batch: Uint8Array, boundary: FrameBoundary): TailComparison {
  const { source, position, offset } = boundary;
  if (position + BATCH_HEADER_BYTES > source.size) return 'unknown';
  const header = readBytes(source, position, BATCH_HEADER_BYTES);
  if (readU32(header, BATCH_CHECKSUM_AT) === readU32(batch, BATCH_CHECKSUM_AT)) return 'agrees';

  const frames = recordFramesOf(batch, offset).toArray();
  return compareWithBatch((first) => frames.slice(Number(first - offset)).values(), boundary);
}

function compareWithHealedBatch(
  framesFrom: FramesFrom,
  { frame, head }: HealedBatch,
): TailComparison {
  let { offset } = head;
  let known = framesFrom(offset);
  let result: TailComparison = 'unknown';
  for (const stored of recordFramesOf(frame, head.offset)) {
    offset++;
    const next = known.next();
    if (next.done) known = framesFrom(offset);
    else if (stored.equals(next.value)) result = 'agrees';
    else return 'differs';
  }
  return result;
}

/** The checksum of the entries depends neither on the codec nor on how another replica has packed the same records. */
function compareWithBatchHead(
  frames: readonly Uint8Array[],
  head: BatchHead,
  source: ByteSource,
  position: number,
): TailComparison {
  const records = frames.flatMap(
    (frame) => decodePayload(frame.subarray(FRAME_HEADER_BYTES)) ?? [],
  );
  if (records.length < head.records) return compareFirstTimestamps(records, head);

  const checksum = records.reduce((sum, record) => crc32(encodeEntry(record), sum), 0);
  if (checksum === head.entriesChecksum) return 'agrees';
  if (isIntactWith(checksum, head, source, position)) return 'agrees';
  if (!isOtherChecksum(head.entriesChecksum, checksum)) return 'unknown';

  // The checksum also covers the tombstone flags, which can differ between healthy replicas.
  const mayHaveTombstone = records.some(({ value }) => value.length === 0);
  return mayHaveTombstone ? compareFirstTimestamps(records, head) : 'differs';
}

/** Records of different histories can have equal timestamps, so those prove nothing. */
function compareFirstTimestamps(
  [first]: readonly SegmentRecord[],
  { firstTimestamp }: BatchHead,
): TailComparison {
  if (!first || first.timestamp === firstTimestamp) return 'unknown';
  return differInOneBit(first.timestamp, firstTimestamp) ? 'unknown' : 'differs';
}

/** Whether the checksum of the entries is the only corrupt part of a batch, and should have this value. */
function isIntactWith(
  entriesChecksum: number,
  { bytes, checksum }: BatchHead,
  source: ByteSource,
  position: number,
): boolean {
  if (bytes > Math.min(source.size - position, MAX_RECONSTRUCTED_BATCH_BYTES)) return false;
  const frame = Buffer.from(readBytes(source, position, bytes));
  frame.writeUInt32BE(entriesChecksum, BATCH_ENTRIES_CHECKSUM_AT);
  return crc32(frame.subarray(BATCH_HEADER_BYTES)) === checksum;
}
