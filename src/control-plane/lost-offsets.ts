/* Since 0.30, a seal can declare offsets lost. Its `length` then counts offsets, and no longer records. */
import type { OffsetRange } from '../basics/offset-ranges.js';
import type { JsonNode } from '../json/json-node.js';

export const LOSS_BOUNDS = ['exact', 'upper_bound'] as const;

/** Consecutive offsets that a seal declares lost. An `upper_bound` counts skipped offsets, which need not have had records. */
export interface LostStretch {
  readonly from: bigint;
  readonly count: bigint;
  readonly bound: (typeof LOSS_BOUNDS)[number];
}

export function rangeOfStretch({ from, count }: LostStretch): OffsetRange {
  return { first: from, last: from + count - 1n };
}

/** The offsets that an operator's seal of a blocked range skips. The bound for a corrupt tail is never this number. */
export const OPERATOR_SEAL_OFFSETS = 2n ** 40n;

/** Whether an operator declared the loss. The server then truncates each replica where the stretch starts. */
export function isOperatorSeal(lost: readonly LostStretch[]): boolean {
  return lost.length === 1 && lost[0]?.count === OPERATOR_SEAL_OFFSETS;
}

/**
 * Reads the `lost` of a seal in a snapshot or a batch. It is absent before 0.30, and empty for an ordinary seal.
 *
 * @param spanEnd the end of the seal's offsets, if the document has it.
 * @throws InvalidInputError unless the stretches ascend within those offsets, with a record between each two.
 */
export function readLostStretches(
  list: JsonNode,
  startOffset: bigint,
  spanEnd = 2n ** 64n - 1n,
): LostStretch[] {
  if (list.value === undefined || list.value === null) return [];

  const lost: LostStretch[] = [];
  let earliest = startOffset;
  for (const stretch of list.elements('an array of lost offsets')) {
    stretch.object('an object with "from", "count" and "bound"');
    const bound = stretch.field('bound').text('"exact" or "upper_bound"');
    const from = stretch.field('from').u64();
    const count = stretch.field('count').u64();
    if (from < earliest || from >= spanEnd)
      throw stretch.field('from').error(`an offset of ${earliest} or more, and below ${spanEnd}`);
    if (count === 0n || from + count > spanEnd)
      throw stretch
        .field('count')
        .error(`a count from 1 to ${spanEnd - from}, the end of the segment`);

    lost.push({ from, count, bound: bound === 'exact' ? bound : 'upper_bound' });
    earliest = from + count + 1n;
  }
  return lost;
}

export function isSameLoss(
  a: readonly LostStretch[] = [],
  b: readonly LostStretch[] = [],
): boolean {
  const isSame = ({ from, count, bound }: LostStretch, other: LostStretch | undefined): boolean =>
    from === other?.from && count === other.count && bound === other.bound;
  return a.length === b.length && a.every((stretch, at) => isSame(stretch, b[at]));
}

/** Whether one of the stretches has every offset of the hole. */
export function coversHole(lost: readonly LostStretch[], hole: LostStretch): boolean {
  return lost.some(
    ({ from, count }) => from <= hole.from && hole.from + hole.count <= from + count,
  );
}
