/*
 * A consumer group's committed offset proves that all earlier records existed. If the range now ends
 * before that offset, new records reuse the missing offsets and the group silently skips them.
 */
import { larger } from '../../../basics/bigints.js';
import type { ConsumerPosition } from '../../../control-plane/consumer-positions.js';
import { STANDARD_PLACEHOLDER_BYTES } from '../../../format/healing/placeholder.js';

const DEFAULT_SEGMENT_BYTES = 64 * 1024 * 1024;

/** The most placeholders that one repair appends: a full segment of the server's default size. */
export const MAX_PADDING_RECORDS = BigInt(
  Math.floor(DEFAULT_SEGMENT_BYTES / STANDARD_PLACEHOLDER_BYTES),
);

/** A consumer group whose position is beyond the end of its range, or from before the range began again. */
export interface ConsumerGap {
  readonly group: string;
  readonly topic: string;
  readonly range: bigint;
  /** The last segment of the range, or segment 0 of an empty range. */
  readonly segment: string;
  /** The next offset that the group reads. */
  readonly committed: bigint;
  /** The next offset that the range assigns, after repairs without placeholders. */
  readonly end: bigint;
  /** The group committed the offset in a deleted topic of the same name. */
  readonly inherited?: true;
  /** The records that the group had read have expired, and the range assigns their offsets again. */
  readonly expired?: true;
  /** The range receives no more records, so the group cannot skip any. */
  readonly rangeSealed?: true;
}

export function isWithinPaddingLimit({
  committed,
  end,
}: Pick<ConsumerGap, 'committed' | 'end'>): boolean {
  return committed - end <= MAX_PADDING_RECORDS;
}

/** The highest committed offset that padding can reach, or `end` if there is none beyond it. */
export function paddedEnd(end: bigint, positions: readonly ConsumerPosition[] = []): bigint {
  return positions
    .map(({ offset }) => offset)
    .filter((committed) => isWithinPaddingLimit({ committed, end }))
    .reduce(larger, end);
}
