import { differInOneBit } from '../../basics/bigints.js';
import { crc32 } from '../frame/crc32.js';
import { LOWEST_OFFSET } from '../frame/frame.js';
import { isAllZero, readBytes, type ByteSource } from '../scan/byte-source.js';
import { runToEnd } from '../scan/walk.js';
import {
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

/** The data preceding a batch, which determines the batch's expected offset (`due`). */
type Predecessor =
  /** A trusted batch, or the start of the file. */
  | { readonly kind: 'whole'; readonly due: bigint }
  /** Corruption that starts at `position`, where offset `due` was expected. */
  | { readonly kind: 'damage'; readonly due: bigint; readonly position: number };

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
    const trustedOffset: bigint | null = resolveOffset(source, predecessor, batch, next);
    // A misdirected write duplicates an intact batch. Do not mistake that for a corrupt offset.
    const isDuplicate: boolean =
      trustedOffset !== null &&
      trustedOffset !== head.offset &&
      (duplicates ??= findDuplicateBatches(source)).has(keyOf(head));
    const offset: bigint | null =
      (isDuplicate ? null : trustedOffset) ?? (baseOffset === null ? head.offset : null);
    if (offset !== null && hasPlausibleSizes(head))
      yield { ...batch, offset, isMoved: offset !== head.offset };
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

function resolveOffset(
  source: ByteSource,
  predecessor: Predecessor,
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
  // The record count of a corrupt batch is usually still readable.
  const damagedHead = readBatchHead(source, predecessor.position);
  const isAdjacent = damagedHead !== null && predecessor.position + damagedHead.bytes === position;
  const countedOffset = isAdjacent ? due + BigInt(damagedHead.records) : null;
  if (offset === countedOffset) return offset;
  if (next)
    return readBatchHead(source, position + bytes + next.bytes)?.offset ===
      endOf(batch) + BigInt(next.records)
      ? offset
      : null;
  const gapFits =
    offset > due && offset - due <= (position - predecessor.position) * MAX_RECORDS_PER_BYTE;
  const isContradicted =
    isAdjacent && countedOffset !== null && differInOneBit(offset, countedOffset);
  return gapFits &&
    (!isContradicted ||
      checksumMatchesWithCount(source, predecessor.position, damagedHead, offset - due))
    ? offset
    : null;
}

/** Whether a corrupt batch passes its checksum once its record count is replaced by `count`. */
function checksumMatchesWithCount(
  source: ByteSource,
  position: number,
  head: BatchHead,
  count: bigint,
): boolean {
  const frame = Buffer.from(readBytes(source, position, head.bytes).buffer);
  frame.writeUInt32BE(Number(count), 22);
  return crc32(frame.subarray(BATCH_HEADER_BYTES)) === head.checksum;
}

/** Finds the first intact batch after a corrupt batch, skipping batches embedded in its values. */
function nextBatchAfterCorruption(
  source: ByteSource,
  search: BatchSearch,
  position: number,
): PlacedBatch | null {
  const front = readBytes(source, position, Math.min(BATCH_FRONT_BYTES, source.size - position));
  const ends = impliedSizes(front).map((bytes) => position + bytes);
  const claimedEnd =
    lengthsAgree(front) || startsWithBatchMagic(front) ? Math.max(...ends) : position;
  for (let from = position + 1; ;) {
    const batch = runToEnd(search.next(from));
    if (!batch || ends.includes(batch.position)) return batch;
    // An embedded batch is followed by its entry's timestamp and header count. Real batches form a
    // chain that extends past the corrupt batch or to the end of the file.
    from = batch.position;
    for (
      let head: BatchHead | null = batch;
      head && from < claimedEnd;
      head = readBatchHead(source, from)
    )
      from += head.bytes;
    const nextHeader = readBytes(source, from, Math.min(BATCH_HEADER_BYTES, source.size - from));
    if (from >= claimedEnd || isAllZero(nextHeader) || startsWithBatchMagic(nextHeader))
      return batch;
  }
}
