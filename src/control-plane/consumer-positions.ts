import { rangeKey, segmentName } from '../format/layout/names.js';
import type { JsonNode } from '../json/json-node.js';
import type { ListedSegment, RangeId } from './listed-segment.js';

/** The next offset that a consumer group reads in a range. */
export interface ConsumerPosition {
  readonly group: string;
  readonly offset: bigint;
  /** The group committed this offset in a deleted topic of the same name. */
  readonly inherited?: true;
  /** The records that the group had read have expired, and the range assigns their offsets again. */
  readonly expired?: true;
}

/** Whether the range's current history has had every record before the position. */
export function provesRecords({
  inherited,
  expired,
}: Pick<ConsumerPosition, 'inherited' | 'expired'>): boolean {
  return !inherited && !expired;
}

/** An element of a topic's `consumer_positions` in a metadata file. */
export interface TopicPosition extends ConsumerPosition {
  readonly range: bigint;
}

export interface PlacedPosition extends TopicPosition {
  readonly topic: string;
  /** The range was split, merged or sealed, so it receives no more records. */
  readonly rangeSealed?: true;
}

/** @throws InvalidInputError */
export function readPositions(node: JsonNode, topic: string): PlacedPosition[] {
  if (!node.has('consumer_positions')) return [];
  const elements = node.field('consumer_positions').elements('an array of consumer positions');
  const sealedRanges = new Set(
    [...node.field('ranges').elements('an array of ranges')].flatMap((range) =>
      range.field('state').value === 'sealed' ? String(range.field('seq').value) : [],
    ),
  );
  return [...elements].map((element) => {
    const group = element.object('a consumer position, an object').field('group');
    if (typeof group.value !== 'string') throw group.error('the name of a consumer group');
    const range = element.field('range').u64();
    return {
      topic,
      group: group.value,
      range,
      offset: element.field('offset').u64(),
      ...(element.field('inherited').value === true && { inherited: true }),
      ...(element.field('expired').value === true && { expired: true }),
      ...(sealedRanges.has(String(range)) && { rangeSealed: true }),
    };
  });
}

/**
 * Assigns positions to the last segment of their range. A group that several sources list keeps its
 * furthest position. An active range without segments begins again at segment 0, so that name gets its positions.
 *
 * @param segments sorted by segment ID.
 */
export function positionsBySegment(
  positions: readonly PlacedPosition[],
  segments: readonly ListedSegment[],
  emptyRanges: readonly RangeId[],
): Map<string, PlacedPosition[]> {
  const byRange = Map.groupBy(positions, rangeKey);
  const result = new Map<string, PlacedPosition[]>();
  const lastSegments = new Map(segments.map((entry) => [rangeKey(entry), entry.name]));
  for (const [range, name] of lastSegments) {
    const placed = byRange.get(range);
    if (placed) result.set(name, furthestByGroup(placed));
  }
  for (const range of emptyRanges.filter((id) => !lastSegments.has(rangeKey(id)))) {
    const placed = (byRange.get(rangeKey(range)) ?? [])
      .filter(({ rangeSealed }) => !rangeSealed)
      .map((position): PlacedPosition =>
        position.inherited ? position : { ...position, expired: true },
      );
    if (placed.length > 0)
      result.set(segmentName({ ...range, segment: 0n }), furthestByGroup(placed));
  }
  return result;
}

function furthestByGroup(positions: readonly PlacedPosition[]): PlacedPosition[] {
  return [...Map.groupBy(positions, ({ group }) => group).values()].map((rivals) =>
    rivals.reduce((a, b) => (b.offset > a.offset ? b : a)),
  );
}
