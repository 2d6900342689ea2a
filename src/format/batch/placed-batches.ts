import { crc32 } from '../frame/crc32.js';
import { readU32 } from '../frame/frame-header.js';
import { LOWEST_OFFSET } from '../frame/frame.js';
import { isAllZero, readBytes, type ByteSource } from '../scan/byte-source.js';
import { runToEnd } from '../scan/walk.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  lengthsAgree,
  readBatchHead,
  startsWithBatchMagic,
  type BatchHead,
} from './batch-head.js';
import { isPossible } from './entries.js';
import { BatchSearch, type PlacedBatch } from './find-batches.js';

/** A damaged stretch is taken to have held no more than so many records for each of its bytes. */
export const RECORDS_A_BYTE = 4;
/** No batch that was skipped or written twice leaves an offset so far from the one that is due. */
const FAR = 2n ** 20n;

/** What stands in front of a batch, and tells of its offset. */
type Before =
  /** A batch that is believed, or the file's start. */
  | { readonly kind: 'whole'; readonly due: bigint }
  /** Damage from a position on, where that offset was due. */
  | { readonly kind: 'damage'; readonly due: bigint; readonly position: number };

/**
 * The batches of a file, before and behind damage, at the offsets that they can be believed to have. No checksum covers a
 * batch's offset, so its neighbours have to bear it out: else its records would count as others.
 *
 * @param baseOffset `null` if the file's name tells none: it is a piece then, whose offsets may jump.
 */
export function* placedBatches(
  source: ByteSource,
  baseOffset: bigint | null,
): Generator<PlacedBatch & { readonly isMoved: boolean }> {
  const search = new BatchSearch(source);
  let doubles: ReadonlySet<string> | undefined;
  let position = 0;
  let predecessor: Before = { kind: 'whole', due: baseOffset ?? LOWEST_OFFSET };
  const damageHere = (): Before =>
    predecessor.kind === 'damage'
      ? predecessor
      : { kind: 'damage', due: predecessor.due, position };
  for (let head = readBatchHead(source, 0); ;) {
    const next: BatchHead | null = head && readBatchHead(source, position + head.bytes);
    // Where the next one goes on from it, its checksum can wait until its records are asked for.
    if (!head || head.fault || !(next?.offset === endOf(head) || search.holds(position, head))) {
      predecessor = damageHere();
      const successor = batchBehind(source, search, position);
      if (!successor) return;
      [head, position] = [successor, successor.position];
      continue;
    }
    const batch: PlacedBatch = { ...head, position };
    const trustedOffset: bigint | null = believedOffset(source, predecessor, batch, next);
    // A write that went to the wrong place leaves a whole batch twice: that is no rot of its offset.
    const isTwin: boolean =
      trustedOffset !== null &&
      trustedOffset !== head.offset &&
      (doubles ??= doubledOffsets(source)).has(keyOf(head));
    const offset: bigint | null =
      (isTwin ? null : trustedOffset) ?? (baseOffset === null ? head.offset : null);
    if (offset !== null && isPossible(head))
      yield { ...batch, offset, isMoved: offset !== head.offset };
    predecessor =
      offset === null ? damageHere() : { kind: 'whole', due: offset + BigInt(head.records) };
    position += head.bytes;
    head = next;
  }
}

const keyOf = ({ offset, checksum }: BatchHead): string => `${offset} ${checksum}`;

function doubledOffsets(source: ByteSource): Set<string> {
  const search = new BatchSearch(source);
  const [keys, doubles] = [new Set<string>(), new Set<string>()];
  for (
    let from = 0, batch;
    (batch = runToEnd(search.next(from)));
    from = batch.position + batch.bytes
  ) {
    (keys.has(keyOf(batch)) ? doubles : keys).add(keyOf(batch));
  }
  return doubles;
}

function endOf({ offset, records }: BatchHead): bigint {
  return offset + BigInt(records);
}

function believedOffset(
  source: ByteSource,
  predecessor: Before,
  batch: PlacedBatch,
  next: BatchHead | null,
): bigint | null {
  const { offset, position, bytes, records } = batch;
  const { due } = predecessor;
  if (offset === due || next?.offset === endOf(batch)) return offset;
  if (predecessor.kind === 'whole') {
    const isBorneOut =
      next?.offset === due + BigInt(records) || (position > 0 && (offset ^ due) >= FAR);
    if (isBorneOut && isOneBit(offset ^ due)) return due;
    // The file's name is probably wrong. The caller still needs evidence for the batch's offset.
    const isMisnamed =
      position === 0 && offset < due && (!isOneBit(offset ^ due) || due - offset >= FAR);
    return isMisnamed ? offset : null;
  }
  // A damaged batch mostly still tells how many records it had.
  const damagedHead = readBatchHead(source, predecessor.position);
  const isAdjacent = damagedHead !== null && predecessor.position + damagedHead.bytes === position;
  const countedOffset = isAdjacent ? due + BigInt(damagedHead.records) : null;
  if (offset === countedOffset) return offset;
  if (next)
    return readBatchHead(source, position + bytes + next.bytes)?.offset ===
      endOf(batch) + BigInt(next.records)
      ? offset
      : null;
  const hasRoom =
    offset > due && offset - due <= (position - predecessor.position) * RECORDS_A_BYTE;
  const isDenied = isAdjacent && countedOffset !== null && isOneBit(offset ^ countedOffset);
  return hasRoom &&
    (!isDenied || holdsWithCount(source, predecessor.position, damagedHead, offset - due))
    ? offset
    : null;
}

function isOneBit(bits: bigint): boolean {
  return (bits & (bits - 1n)) === 0n;
}

/** Whether it is the count of a damaged batch that has rotted, from this one. */
function holdsWithCount(
  source: ByteSource,
  position: number,
  head: BatchHead,
  count: bigint,
): boolean {
  const frame = Buffer.from(readBytes(source, position, head.bytes).buffer);
  frame.writeUInt32BE(Number(count), 22);
  return crc32(frame.subarray(BATCH_HEADER_BYTES)) === head.checksum;
}

/** The first whole batch behind a damaged one. What looks like a batch inside of that one is part of a value. */
function batchBehind(
  source: ByteSource,
  search: BatchSearch,
  position: number,
): PlacedBatch | null {
  const front = readBytes(source, position, Math.min(BATCH_FRONT_BYTES, source.size - position));
  const ends = [
    BATCH_HEADER_BYTES + readU32(front, 14),
    BATCH_FRONT_BYTES + readU32(front, 58),
  ].map((bytes) => position + bytes);
  const claimedEnd =
    lengthsAgree(front) || startsWithBatchMagic(front) ? Math.max(...ends) : position;
  for (let from = position + 1; ;) {
    const batch = runToEnd(search.next(from));
    if (!batch || ends.includes(batch.position)) return batch;
    // Behind a value stand a time and a count; batches of the log lead on past the damaged one, or to the file's end.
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
