import type { OffsetRange } from '../common/offset-ranges.js';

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
