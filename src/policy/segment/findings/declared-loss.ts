/* A loss that a seal declares is settled. It is listed, and is no finding. */
import { offsetsText } from '../../../basics/counting.js';
import {
  intersectRanges,
  MAX_GAP_RECORDS,
  subtractFromRange,
} from '../../../basics/offset-ranges.js';
import {
  OPERATOR_SEAL_OFFSETS,
  rangeOfStretch,
  type LostStretch,
} from '../../../control-plane/lost-offsets.js';
import type { Seal } from '../../../control-plane/seal.js';
import type { SegmentGap } from '../model/copy-holding.js';

/**
 * What the metadata says about the lost offsets of a segment:
 *
 * - a seal: it has lost offsets
 * - `none`: the segment has none, or its server cannot declare any
 * - `unknown`: its server can declare them, and no metadata is available
 */
export type KnownLoss = Seal | 'none' | 'unknown';

/** Lost offsets in a log file, or between the files of a copy. */
export interface DeclaredLoss extends LostStretch {
  /** The log file or the copy's directory. */
  readonly path: string;
}

export const SEAL_MAY_EXPLAIN =
  'A seal with lost offsets can explain this. To find out, run "malachi diagnose" with the metadata.';

/** Ends the detail of such a finding of `scrub`. */
export const SCRUB_NEEDS_METADATA =
  '; a seal with lost offsets can explain this, so pass --metadata';

interface ExplainedGap {
  /** The parts that remain findings. */
  readonly gaps: readonly SegmentGap[];
  readonly declared: readonly LostStretch[];
}

/**
 * Removes the lost offsets from a gap between two files. Healing writes one file for each readable stretch of such a
 * segment, and nothing but the metadata records why.
 *
 * Example: offsets 2 and 5 are lost. A gap of offset 2 is declared. Of a gap from 2 to 5, offsets 3 and 4 are missing.
 */
export function explainGap(gap: SegmentGap, loss: KnownLoss): ExplainedGap {
  if (gap.kind === 'overlap' || loss === 'none') return { gaps: [gap], declared: [] };
  if (loss === 'unknown') return { gaps: [{ ...gap, mayBeDeclared: true }], declared: [] };

  const missing = subtractFromRange(gap, loss.lost.map(rangeOfStretch));
  const declared = loss.lost.flatMap((stretch) =>
    intersectRanges([rangeOfStretch(stretch)], gap).map(({ first, last }) => ({
      from: first,
      count: last - first + 1n,
      bound: stretch.bound,
    })),
  );
  return { gaps: missing.map((range) => ({ ...gap, ...range })), declared };
}

/**
 * Infers where a segment's records end from the start of the next segment, for a check without metadata.
 *
 * An operator's seal skips 2^40 offsets, and no copy is short or overrun by anything near that. Example: a copy ends at
 * offset 4, and the next segment starts at 6 + 2^40. The records end at offset 6, so two are missing.
 */
export function endBeforeSegment(nextStart: bigint, copyEnd: bigint): bigint {
  const sealedEnd = nextStart - OPERATOR_SEAL_OFFSETS;
  const distance = sealedEnd > copyEnd ? sealedEnd - copyEnd : copyEnd - sealedEnd;
  return distance <= MAX_GAP_RECORDS ? sealedEnd : nextStart;
}

/** Names lost offsets. An upper bound says nothing about how many of them had a record. */
export function lostStretchText(stretch: LostStretch): string {
  const offsets = offsetsText(rangeOfStretch(stretch));
  return stretch.bound === 'exact'
    ? offsets
    : `${offsets} (an upper bound: some may never have had a record)`;
}
