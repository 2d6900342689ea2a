import type { Integer, OffsetRun, SegmentRow } from './model.js';

/*
 * Columnar encoding of segment rows. Values are stored as deltas from a prediction based on the
 * previous row or the previous copy. Most deltas are 0, so the JSON arrays compress to a few bytes
 * per segment.
 */

/** A block of rows. Each column has one entry per row. */
export interface ColumnBlock {
  /** Groups first used in this block. Their numbering continues from the previous blocks. */
  readonly groups: readonly Group[];
  /** The lengths of the longest segment name and `overrunText`, which size the matrix. */
  readonly longestName: number;
  readonly longestOverrun: number;
  readonly group: readonly number[];
  /** The name's numeric suffix minus the predicted suffix; `null` if there is no suffix. */
  readonly number: readonly (number | null)[];
  readonly state: readonly number[];
  readonly rank: readonly (number | null)[];
  readonly control: readonly number[];
  /** The start offset minus the end offset of the previous row in the group. */
  readonly start: readonly (Integer | null)[];
  readonly length: readonly (Integer | null)[];
  readonly bytes: readonly (Integer | null)[];
  /** By row. Few rows have holes. */
  readonly holes: Record<number, readonly OffsetRun[]>;
  readonly details: readonly (number | null)[];
  /** Element n describes the nth copy of every row. */
  readonly copies: readonly CopyColumns[];
}

export interface CopyColumns {
  /** `null` if the row has fewer copies. */
  readonly node: readonly (number | null)[];
  readonly state: readonly number[];
  /** Delta from the previous copy or, for the first copy, from the sealed length. */
  readonly records: readonly (Integer | null)[];
  readonly bytes: readonly (Integer | null)[];
}

/** Segments whose names differ only in their numeric suffix. */
export interface Group {
  readonly topic: string;
  readonly prefix: string;
}

export const CONTROLS = [null, 'active', 'sealed'] as const;

/** Predicted values for the next row of a group. */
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
