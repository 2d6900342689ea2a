/* One form for the seals of all sources: ordinary ones, those that declare a loss, and an operator's seals of blocked segments. */
import type { SealedSegment } from '../../../control-plane/listed-segment.js';
import { OPERATOR_SEAL_OFFSETS, type LostStretch } from '../../../control-plane/lost-offsets.js';
import type { Extent } from './evidence.js';
import type { SealCommand } from './survivors.js';

/** `end` is where the next segment starts, and `bytes` is the size of the readable records. */
export interface SealExtent extends Extent {
  readonly lost?: readonly LostStretch[] | undefined;
}

/** `null` if the seal is malformed or the start is unknown. */
export function sealedExtentOf(seal: SealCommand, start: bigint | null): SealExtent | null {
  if (seal.kind === 'seal_blocked_segment') {
    const { accepted, next, byteSize } = seal;
    return { end: next, bytes: byteSize, lost: lostAfter(accepted, next) };
  }

  const { length, byteSize, lost } = seal;
  if (start === null || length === null || byteSize === null) return null;
  return { end: start + length, bytes: byteSize, lost };
}

export function savedExtentOf({ startOffset, length, byteSize, lost }: SealedSegment): SealExtent {
  return { end: startOffset + length, bytes: byteSize, lost };
}

/** The offsets that an operator's seal skips. */
export function lostAfter(accepted: bigint, next: bigint): LostStretch[] {
  return next > accepted ? [{ from: accepted, count: next - accepted, bound: 'upper_bound' }] : [];
}

/** The offset after the last record. */
export function recordsEndOf({ end, lost }: Omit<SealExtent, 'bytes'>): bigint {
  const last = lost?.at(-1);
  return last && last.from + last.count === end ? last.from : end;
}

/** Where the records of a complete copy end, and their size; `null` if holes make that depend on the copy's layout. */
export function measurableExtent(seal: SealExtent): Extent | null {
  const end = recordsEndOf(seal);
  return seal.lost?.some(({ from }) => from < end) ? null : { end, bytes: seal.bytes };
}

/**
 * Where an operator has sealed a segment, if the start of the next one shows such a seal; otherwise `null`.
 * No segment has 2^40 records, so a successor that far away follows the skipped offsets.
 */
export function acceptedBefore(nextStart: bigint, start: bigint): bigint | null {
  const accepted = nextStart - OPERATOR_SEAL_OFFSETS;
  return accepted >= start ? accepted : null;
}
