import { MAX_U64 } from '../../../basics/bigints.js';
import { subtractRanges, type OffsetRange } from '../../../basics/offset-ranges.js';

/** Intact records after corruption, without proof that they belong to the segment. */
export interface UnprovenRecords {
  /** The nodes or donors that have them. */
  readonly nodes: readonly string[];
  readonly offsets: readonly OffsetRange[];
  /** Whether the repair uses them. */
  readonly kept: boolean;
  /** The start of the first record's key and value, as a phrase. Plans and diagnoses omit it. */
  readonly sample?: string;
}

export interface SegmentUnproven extends UnprovenRecords {
  readonly segment: string;
}

/** What to do with unproven records that the default rule leaves to the operator. */
export type UnprovenChoice = 'keep' | 'discard';

export function withoutSample<T extends UnprovenRecords>(entry: T): T {
  const fields = Object.entries(entry).filter(([key]) => key !== 'sample');
  return Object.fromEntries(fields) as T;
}

/** @param discardUnproven the segments that `--discard-unproven` names. */
export function unprovenChoice(
  segment: string,
  discardUnproven: readonly string[] = [],
): UnprovenChoice | undefined {
  return discardUnproven.includes(segment) ? 'discard' : undefined;
}

export function unprovenOf({
  segment,
  unproven = [],
}: {
  readonly segment: string;
  readonly unproven?: readonly UnprovenRecords[];
}): SegmentUnproven[] {
  return unproven.map((entry) => ({ segment, ...entry }));
}

/** Omits the dropped records that are in an overrun. The seal excludes them, whichever segment they belong to. */
export function outsideOverrun(
  entry: SegmentUnproven,
  overrun: readonly OffsetRange[],
): SegmentUnproven[] {
  const offsets = entry.kept ? entry.offsets : subtractRanges(entry.offsets, overrun);
  return offsets.length > 0 ? [{ ...entry, offsets }] : [];
}

/** @param end the offset after the last sealed record; `null` if the segment is not sealed. */
export function unprovenBefore(
  entries: readonly SegmentUnproven[],
  end: bigint | null,
): SegmentUnproven[] {
  const overrun = end === null ? [] : [{ first: end, last: MAX_U64 }];
  return entries.flatMap((entry) => outsideOverrun(entry, overrun));
}
