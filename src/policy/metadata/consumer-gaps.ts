import { endOffset } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { RepairPreview } from '../assess/repair-preview.js';
import { isWithinPaddingLimit, type ConsumerGap } from '../model/consumer-gap.js';
import type { StalenessReason } from './staleness.js';

/** Lists the consumer positions beyond `end`, the end offset of a range's last segment. */
export function gapsAfter(segment: string, end: bigint, snapshot: Snapshot): ConsumerGap[] {
  return (snapshot.positions?.get(segment) ?? []).flatMap(
    ({ group, topic, range, offset: committed, ...flags }) =>
      committed > end ? { group, topic, range, segment, committed, end, ...flags } : [],
  );
}

/**
 * Lists the positions beyond the end of their range, in segment ID order.
 *
 * @param selected the segments that were diagnosed; `undefined` for all.
 */
export function consumerGaps(
  snapshot: Snapshot | null,
  previews: ReadonlyMap<string, RepairPreview>,
  staleness: ReadonlyMap<string, StalenessReason>,
  selected: readonly string[] | undefined,
): ConsumerGap[] {
  if (!snapshot?.positions) return [];
  return [...snapshot.positions.keys()].flatMap((segment) => {
    if (selected?.includes(segment) === false || mayEndLater(staleness.get(segment))) return [];
    const entry = snapshot.byName.get(segment);
    const end =
      entry?.state === 'sealed' ? endOffset(entry) : previews.get(segment)?.endBeforeCommit;
    return end === undefined ? [] : gapsAfter(segment, end, snapshot);
  });
}

/** Whether the range may have more records than the metadata lists, in this segment or in a later one. */
function mayEndLater(doubt: StalenessReason | undefined): boolean {
  return doubt === 'rolled' || doubt === 'contradicted' || doubt === 'unowned';
}

/** Only an active segment can be extended. */
export function canBePadded(gap: ConsumerGap, snapshot: Snapshot | null): boolean {
  return snapshot?.byName.get(gap.segment)?.state === 'active' && isWithinPaddingLimit(gap);
}

/**
 * Removes the positions. Use it if a consumer may have committed after the copies were read: its
 * position would look like a loss.
 */
export function withoutPositions(snapshot: Snapshot | null): Snapshot | null {
  return snapshot?.positions ? { ...snapshot, positions: new Map() } : snapshot;
}
