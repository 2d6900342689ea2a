import { endOffset } from '../../control-plane/listed-segment.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { RepairPreview } from '../segment/assess/repair-preview.js';
import { isWithinPaddingLimit, type ConsumerGap } from '../segment/model/consumer-gap.js';
import type { StalenessReason } from './staleness.js';
import { provesRecords } from '../../control-plane/consumer-positions.js';

function positionsIn(segment: string, end: bigint, snapshot: Snapshot): ConsumerGap[] {
  return (snapshot.positions?.get(segment) ?? []).map(
    ({ group, topic, range, offset: committed, ...flags }) => ({
      group,
      topic,
      range,
      segment,
      committed,
      end,
      ...flags,
    }),
  );
}

/** Lists the consumer positions beyond `end`, the end offset of a range's last segment. */
export function gapsAfter(segment: string, end: bigint, snapshot: Snapshot): ConsumerGap[] {
  return positionsIn(segment, end, snapshot).filter(({ committed }) => committed > end);
}

export interface RangeEnds {
  readonly previews: ReadonlyMap<string, Pick<RepairPreview, 'endBeforeCommit'>>;
  /** The end of the longest copy of each active segment. */
  readonly onDisk: ReadonlyMap<string, bigint | null>;
  readonly staleness: ReadonlyMap<string, StalenessReason>;
}

/**
 * Lists the positions from which a group would skip records.
 *
 * @param selected the segments that were diagnosed; `undefined` for all.
 */
export function consumerGaps(
  snapshot: Snapshot | null,
  { previews, onDisk, staleness }: RangeEnds,
  selected: readonly string[] | undefined,
): ConsumerGap[] {
  if (!snapshot?.positions) return [];
  return [...snapshot.positions.keys()].flatMap((segment) => {
    if (selected?.includes(segment) === false || mayEndLater(staleness.get(segment))) return [];
    const entry = snapshot.byName.get(segment);
    if (!entry) return gapsAfter(segment, 0n, snapshot);
    const provenEnd =
      entry.state === 'sealed' ? endOffset(entry) : previews.get(segment)?.endBeforeCommit;
    const end = provenEnd ?? onDisk.get(segment) ?? entry.startOffset;
    return positionsIn(segment, end, snapshot).filter((gap) =>
      provesRecords(gap)
        ? provenEnd !== undefined && gap.committed > end
        : skipsListedOffsets(gap, snapshot),
    );
  });
}

/** An old position stops mattering once the new records before it have expired too. */
function skipsListedOffsets(
  { topic, range, committed }: ConsumerGap,
  { segments }: Snapshot,
): boolean {
  return segments.some(
    (entry) => entry.topic === topic && entry.range === range && entry.startOffset < committed,
  );
}

/**
 * Whether the gap is a finding that changes the exit code. Once a range has grown past an old position, the group
 * receives every further record, and may simply be unused.
 *
 * Only the memory of a running node has the end of a range whose segments have all expired, so such a range matters
 * before a start. Example: a group has committed offset 69. After the start, the range assigns offset 0. The group
 * gets `invalid_position` until 69 records exist, and then skips them.
 *
 * @param awaitsStart some node is stopped.
 */
export function isPastEnd(
  { segment, committed, end }: ConsumerGap,
  snapshot: Snapshot | null,
  awaitsStart: boolean,
): boolean {
  return committed > end && (awaitsStart || snapshot?.byName.has(segment) === true);
}

/** Whether the range may have more records than the metadata lists, in this segment or in a later one. */
function mayEndLater(doubt: StalenessReason | undefined): boolean {
  return doubt === 'rolled' || doubt === 'contradicted' || doubt === 'unowned';
}

/** Only an active segment can be extended. Padding up to an old position would hide the records before it. */
export function canBePadded(gap: ConsumerGap, snapshot: Snapshot | null): boolean {
  return (
    snapshot?.byName.get(gap.segment)?.state === 'active' &&
    provesRecords(gap) &&
    isWithinPaddingLimit(gap)
  );
}

/**
 * Removes the positions. Use it if a consumer may have committed after the copies were read: its
 * position would look like a loss.
 */
export function withoutPositions(snapshot: Snapshot | null): Snapshot | null {
  return snapshot?.positions ? { ...snapshot, positions: new Map() } : snapshot;
}
