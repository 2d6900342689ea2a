import { larger, smaller } from '../../../basics/bigints.js';
import type { FrameRun } from './frame-runs.js';
import type { AscentPart } from './longest-ascent.js';

/**
 * - `not_above_last`: the offset is not greater than the previous record's
 * - `not_below_next`: the offset is not less than the next record's
 * - `inside_damaged_record`: the frame is embedded in the value of a corrupt record
 */
export type OutOfSequenceReason = 'not_above_last' | 'not_below_next' | 'inside_damaged_record';

/** The requested offsets, inclusive. `null` means unbounded. */
export interface OffsetFilter {
  readonly from: bigint | null;
  readonly to: bigint | null;
}

/** Part of a run: accepted records if `reason` is `null`, otherwise rejected frames. */
export interface RunPart {
  readonly first: bigint;
  readonly last: bigint;
  readonly reason: OutOfSequenceReason | null;
}

/**
 * Splits a run into accepted and rejected parts, clipped to `range`.
 *
 * @param keptPart the accepted part, if any.
 * @param last offset of the last record before the run.
 */
export function splitRun(
  run: FrameRun,
  keptPart: AscentPart | null,
  last: bigint | null,
  range: OffsetFilter,
): RunPart[] {
  const isInside = run.kind === 'inside';
  const other = (reason: OutOfSequenceReason) => (isInside ? 'inside_damaged_record' : reason);
  const above = last === null ? run.first : larger(last + 1n, run.first);
  const front = keptPart === null ? above : keptPart.first;
  const parts: RunPart[] = [
    { first: run.first, last: front - 1n, reason: other('not_above_last') },
    ...(keptPart ? [{ first: keptPart.first, last: keptPart.last, reason: null }] : []),
    {
      first: keptPart ? keptPart.last + 1n : front,
      last: run.last,
      reason: other('not_below_next'),
    },
  ];
  return parts
    .map((part) => ({
      ...part,
      first: larger(part.first, range.from ?? run.first),
      last: smaller(smaller(part.last, run.last), range.to ?? run.last),
    }))
    .filter((part) => part.first <= part.last);
}
