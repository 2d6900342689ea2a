/* The records that a sealed segment must have. Every check of a copy against the metadata takes this type. */
import { countOffsets, subtractFromRange, type OffsetRange } from '../basics/offset-ranges.js';
import { endOffset, type SealedSegment } from './listed-segment.js';
import { isOperatorSeal, rangeOfStretch, type LostStretch } from './lost-offsets.js';

export interface Seal {
  readonly startOffset: bigint;
  /**
   * The offset just past the last sealed record, at which a copy is truncated. A lost stretch at the end of the
   * segment starts here, so the next segment can start much later. Example: an operator seals 6 records with a
   * length of 6 + 2^40. The seal ends at offset 6, and a replica with offsets 0 to 10 has an overrun of 5 records.
   */
  readonly endOffset: bigint;
  /** The sealed size: the total size of the sealed records as record frames. */
  readonly byteSize: bigint;
  /** The offsets that the seal declares lost, in ascending order. Normally empty. */
  readonly lost: readonly LostStretch[];
}

export function sealOf(
  segment: Pick<SealedSegment, 'startOffset' | 'length' | 'byteSize' | 'lost'>,
): Seal {
  const { startOffset, byteSize, lost = [] } = segment;
  const last = lost.at(-1);
  const spanEnd = endOffset(segment);
  const endsLost = last !== undefined && last.from + last.count === spanEnd;
  return { startOffset, endOffset: endsLost ? last.from : spanEnd, byteSize, lost };
}

/** The offsets of the sealed records. */
export function expectedRanges({ startOffset, endOffset, lost }: Seal): OffsetRange[] {
  return subtractFromRange({ first: startOffset, last: endOffset - 1n }, lost.map(rangeOfStretch));
}

/**
 * The offsets that the server gave up to seal a corrupt copy. It never trims or fences the copies of such a segment.
 * The stretch of an operator's seal is no hole: it follows the seal's end, and the copies are ordinary files.
 */
export function holesOf({ lost }: Pick<Seal, 'lost'>): OffsetRange[] {
  return isOperatorSeal(lost) ? [] : lost.map(rangeOfStretch);
}

export function recordCount(seal: Seal): bigint {
  if (seal.lost.length === 0) return seal.endOffset - seal.startOffset;
  return countOffsets(expectedRanges(seal));
}

/** The offset of the first sealed record. A copy that healing has written starts here, even if earlier offsets are lost. */
export function firstRecordOffset({ startOffset, lost: [first] }: Seal): bigint {
  return first?.from === startOffset ? first.from + first.count : startOffset;
}

/** The end of the seal's offsets, lost or not, where the next segment starts. */
export function spanEnd({ endOffset, lost }: Seal): bigint {
  const last = lost.at(-1);
  return last?.from === endOffset ? last.from + last.count : endOffset;
}

/**
 * Whether the server sealed a single copy as it was, and declared the unreadable offsets lost. Such a copy keeps its
 * corrupt frames and its blank tail, so its size shows no overrun. Nothing truncates or fences a copy of the segment.
 */
export function isSealedAroundRot({ lost = [] }: Partial<Pick<Seal, 'lost'>>): boolean {
  return lost.length > 0 && !isOperatorSeal(lost);
}

/**
 * The first offset at which a record exceeds the seal. Example: the server declares offsets 6 to 9 lost after a corrupt
 * length field. The intact frames of offsets 7 and 8 stay in the file, and are no overrun. If an operator declares
 * the offsets from 6 on lost, a replica that has them is truncated.
 */
export function overrunOffset(seal: Seal): bigint {
  return isSealedAroundRot(seal) ? spanEnd(seal) : seal.endOffset;
}
