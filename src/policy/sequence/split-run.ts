import { larger, smaller } from '../../basics/bigints.js';
import type { FrameRun } from './frame-runs.js';
import type { AscentPart } from './longest-ascent.js';

/**
 * - `not_above_last`: its offset is not above that of the last record before it
 * - `not_below_next`: its offset is not below that of the next record behind it
 * - `inside_damaged_record`: it lies in the bytes of a damaged record, as a part of its value
 */
export type OutOfSequenceReason = 'not_above_last' | 'not_below_next' | 'inside_damaged_record';

/** The offsets that are wanted, ends included; `null` where there is no bound. */
export interface OffsetRange {
  readonly from: bigint | null;
  readonly to: bigint | null;
}

/** Frames of a run that are records, or are none for a reason. */
export interface RunPart {
  readonly first: bigint;
  readonly last: bigint;
  readonly reason: OutOfSequenceReason | null;
}

/**
 * Splits a run into what is kept of it and what is not, as far as it is wanted.
 *
 * @param keptPart what is kept of it, if anything.
 * @param last offset of the last record before the run.
 */
export function splitRun(
  run: FrameRun,
  keptPart: AscentPart | null,
  last: bigint | null,
  range: OffsetRange,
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
