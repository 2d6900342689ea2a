import { differInOneBit } from '../../basics/bigints.js';
import { crc32 } from '../frame/crc32.js';
import { LOWEST_OFFSET } from '../frame/frame.js';
import { isAllZero, readBytes, type ByteSource } from '../scan/byte-source.js';
import { runToEnd } from '../scan/walk.js';
import {
  BATCH_CHECKSUM_AT,
  BATCH_COUNT_AT,
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  impliedSizes,
  lengthsAgree,
  readBatchHead,
  startsWithBatchMagic,
  type BatchHead,
} from './batch-head.js';
import { hasPlausibleSizes } from './entries.js';
import { BatchSearch, type PlacedBatch } from './find-batches.js';

/** Assumed upper bound on the number of records per corrupt byte. */
export const MAX_RECORDS_PER_BYTE = 4;
/** A skipped or duplicated batch cannot shift an offset this far from the expected value. */
const IMPLAUSIBLE_OFFSET_JUMP = 2n ** 20n;

/** A corrupt region: its position in the file and the offset expected there (`due`). */
interface Damage {
  readonly kind: 'damage';
  readonly due: bigint;
  readonly position: number;
}

/**
 * The data preceding a batch, which determines the batch's expected offset (`due`). `whole` is a
 * trusted batch, or the start of the file.
 */
type Predecessor = { readonly kind: 'whole'; readonly due: bigint } | Damage;

/**
 * Yields the batches before and after any corruption, with validated offsets. No checksum covers a
 * batch's offset, so neighbouring batches must confirm it. Otherwise a corrupt offset would
 * renumber the batch's records.
 * @param baseOffset `null` if the file name has no offset. The file is then treated as an exported
 *   range, whose offsets may have gaps.
 */
export function* placedBatches(
  source: ByteSource,
  baseOffset: bigint | null,
): Generator<PlacedBatch & { readonly isMoved: boolean }> {
  const search = new BatchSearch(source);
  let duplicates: ReadonlySet<string> | undefined;
  let position = 0;
  let predecessor: Predecessor = { kind: 'whole', due: baseOffset ?? LOWEST_OFFSET };
  /** The corrupt region before the first unconfirmed jump in offsets. Any later batch may be foreign. */
  let beforeJump: Damage | null = null;
  const damageHere = (): Predecessor =>
    predecessor.kind === 'damage'
      ? predecessor
      : { kind: 'damage', due: predecessor.due, position };
  for (let head = readBatchHead(source, 0); ;) {
    const next: BatchHead | null = head && readBatchHead(source, position + head.bytes);
    // If the next batch continues the offsets, defer the checksum until the records are read.
    if (
      !head ||
      head.fault ||
      !(next?.offset === endOf(head) || search.checksumMatches(position, head))
    ) {
      predecessor = damageHere();
      const successor = nextBatchAfterCorruption(source, search, position);
      if (!successor) return;
      [head, position] = [successor, successor.position];
      continue;
    }
    const batch: PlacedBatch = { ...head, position };
    const trustedOffset: bigint | null = resolveOffset(
      source,
      predecessor,
      beforeJump,
      batch,
      next,
    );
    // A misdirected write duplicates an intact batch. Do not mistake that for a corrupt offset.
    const isDuplicate: boolean =
      trustedOffset !== null &&
      trustedOffset !== head.offset &&
      (duplicates ??= findDuplicateBatches(source)).has(keyOf(head));
    const offset: bigint | null =
      (isDuplicate ? null : trustedOffset) ?? (baseOffset === null ? head.offset : null);
    if (offset !== null && hasPlausibleSizes(head))
      yield { ...batch, offset, isMoved: offset !== head.offset };
    if (
      offset !== null &&
      predecessor.kind === 'damage' &&
      offset !== countedOffset(source, predecessor, position)
    )
      beforeJump ??= predecessor;
    predecessor =
      offset === null ? damageHere() : { kind: 'whole', due: offset + BigInt(head.records) };
    position += head.bytes;
    head = next;
  }
}

const keyOf = ({ offset, checksum }: BatchHead): string => `${offset} ${checksum}`;

function findDuplicateBatches(source: ByteSource): Set<string> {
  const search = new BatchSearch(source);
  const [keys, duplicates] = [new Set<string>(), new Set<string>()];
  for (
    let from = 0, batch;
    (batch = runToEnd(search.next(from)));
    from = batch.position + batch.bytes
  ) {
    (keys.has(keyOf(batch)) ? duplicates : keys).add(keyOf(batch));
  }
  return duplicates;
}

function endOf({ offset, records }: BatchHead): bigint {
  return offset + BigInt(records);
}

/** @param beforeJump the fallback reference for the offset, in case the preceding batches are foreign. */
function resolveOffset(
  source: ByteSource,
  predecessor: Predecessor,
  beforeJump: Damage | null,
  batch: PlacedBatch,
  next: BatchHead | null,
): bigint | null {
  const { offset, position, bytes, records } = batch;
  const { due } = predecessor;
  if (offset === due || next?.offset === endOf(batch)) return offset;
  if (predecessor.kind === 'whole') {
    const isConfirmed =
      next?.offset === due + BigInt(records) ||
      (position > 0 && (offset ^ due) >= IMPLAUSIBLE_OFFSET_JUMP);
    if (isConfirmed && differInOneBit(offset, due)) return due;
    // The file's name is probably wrong. The caller still needs evidence for the batch's offset.
    const isMisnamed =
      position === 0 &&
      offset < due &&
      (!differInOneBit(offset, due) || due - offset >= IMPLAUSIBLE_OFFSET_JUMP);
    return isMisnamed ? offset : null;
  }
  const counted = countedOffset(source, predecessor, position);
  if (offset === counted) return offset;
  if (next)
    return readBatchHead(source, position + bytes + next.bytes)?.offset ===
      endOf(batch) + BigInt(next.records)
      ? offset
      : null;
  const fitsAfter = (damage: Damage | null): boolean =>
    damage !== null &&
    offset > damage.due &&
    offset - damage.due <= (position - damage.position) * MAX_RECORDS_PER_BYTE;
  if (counted !== null && differInOneBit(offset, counted))
    return fitsAfter(predecessor) &&
      checksumMatchesWithCount(source, predecessor.position, position, offset - due)
      ? offset
      : null;
  return fitsAfter(predecessor) || fitsAfter(beforeJump) ? offset : null;
}

/**
 * The offset after a single corrupt batch that ends at `end`, according to its record count, which
 * is usually still readable. Returns `null` if no such batch spans the corruption.
 */
function countedOffset(source: ByteSource, { due, position }: Damage, end: number): bigint | null {
  const head = readBatchHead(source, position);
  return head && position + head.bytes === end ? due + BigInt(head.records) : null;
}

/** Whether a corrupt batch passes its checksum once its record count is replaced by `count`. */
function checksumMatchesWithCount(
  source: ByteSource,
  position: number,
  end: number,
  count: bigint,
): boolean {
  const frame = Buffer.from(readBytes(source, position, end - position).buffer);
  frame.writeUInt32BE(Number(count), BATCH_COUNT_AT);
  return crc32(frame.subarray(BATCH_HEADER_BYTES)) === frame.readUInt32BE(BATCH_CHECKSUM_AT);
}

/** Finds the first intact batch after a corrupt batch, skipping batches embedded in its values. */
function nextBatchAfterCorruption(
  source: ByteSource,
  search: BatchSearch,
  position: number,
): PlacedBatch | null {
  const front = readBytes(source, position, Math.min(BATCH_FRONT_BYTES, source.size - position));
  const ends = impliedSizes(front).map((bytes) => position + bytes);
  // If only one of the two lengths fits in the file, the other is the corrupt one.
  const possibleEnds = ends.some((end) => end <= source.size)
    ? ends.filter((end) => end <= source.size)
    : ends;
  const claimedEnd =
    lengthsAgree(front) || startsWithBatchMagic(front) ? Math.max(...possibleEnds) : position;
  for (let from = position + 1; ;) {
    const batch = runToEnd(search.next(from));
    if (!batch || ends.includes(batch.position)) return batch;
    // An embedded batch is followed by its entry's timestamp and header count. Real batches form a
    // chain that extends past the corrupt batch or to the end of the file.
    let [last, end] = [batch.position, batch.position];
    for (
      let head: BatchHead | null = batch;
      head && end < claimedEnd;
      head = readBatchHead(source, end)
    )
      [last, end] = [end, end + head.bytes];
    const nextHeader = readBytes(source, end, Math.min(BATCH_HEADER_BYTES, source.size - end));
    if (end >= claimedEnd || isAllZero(nextHeader) || startsWithBatchMagic(nextHeader))
      return batch;
    // The last batch of the chain may be incomplete, so an intact batch can start before its end.
    from = Math.max(last, batch.position + batch.bytes);
  }
}
