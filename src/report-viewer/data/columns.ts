import type { Integer, SegmentRow } from './model.js';

/*
 * Segments as columns: JSON lists of small numbers, most of them 0, that compress to a few bytes a segment. What a
 * row can be expected to say by the one before it, or a copy by the copy before it, is left out of the number.
 */

/** Rows of one block; each list has an entry a row. */
export interface ColumnBlock {
  /** Groups that appear first in this block, numbered on from those of the blocks before it. */
  readonly groups: readonly Group[];
  readonly group: readonly number[];
  /** Number at the name's end, less the expected one; `null` if it ends in none. */
  readonly number: readonly (number | null)[];
  readonly state: readonly number[];
  readonly control: readonly number[];
  /** Less the end of the row before it in its group. */
  readonly start: readonly (Integer | null)[];
  readonly length: readonly (Integer | null)[];
  readonly bytes: readonly (Integer | null)[];
  readonly details: readonly (number | null)[];
  /** The first copy of each row, the second one, and so on. */
  readonly copies: readonly CopyColumns[];
}

export interface CopyColumns {
  /** `null` where a row has no such copy. */
  readonly node: readonly (number | null)[];
  readonly state: readonly number[];
  /** Less those of the copy before it; of the first, less the seal's. */
  readonly records: readonly (Integer | null)[];
  readonly bytes: readonly (Integer | null)[];
}

/** Segments whose names differ in the number at their end. */
export interface Group {
  readonly topic: string;
  readonly prefix: string;
}

export const CONTROLS = [null, 'active', 'sealed'] as const;

/** What the next row of a group is expected to have. */
export interface Expected {
  readonly group: number;
  readonly number: number;
  readonly start: bigint;
}

export const NOTHING_EXPECTED: Expected = { group: -1, number: 0, start: 0n };

export function expectedOf(last: Expected, group: number): Expected {
  return last.group === group ? last : { ...NOTHING_EXPECTED, group };
}

export function expectedAfter(
  forecast: Expected,
  number: number | null,
  { start, length }: Pick<SegmentRow, 'start' | 'length'>,
): Expected {
  return {
    group: forecast.group,
    number: number === null ? forecast.number : number + 1,
    start: start === null || length === null ? forecast.start : BigInt(start) + BigInt(length),
  };
}
