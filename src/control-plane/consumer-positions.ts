import { groupBy } from '../basics/lists.js';
import { rangeKey } from '../format/layout/names.js';
import type { JsonNode } from './json-node.js';
import type { ListedSegment } from './listed-segment.js';

/** The next offset that a consumer group reads in a range. All earlier records have existed. */
export interface ConsumerPosition {
  readonly group: string;
  readonly offset: bigint;
  /** The group committed this offset in a deleted topic of the same name. */
  readonly inherited?: true;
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
      ...(sealedRanges.has(String(range)) && { rangeSealed: true }),
    };
  });
}

/**
 * Assigns positions to the last segment of their range. A group that several sources list keeps its
 * furthest position. A range without segments has no known end, so its positions are dropped.
 *
 * @param segments sorted by segment ID.
 */
export function positionsBySegment(
  positions: readonly PlacedPosition[],
  segments: readonly ListedSegment[],
): Map<string, PlacedPosition[]> {
  const byRange = groupBy(positions, rangeKey);
  const result = new Map<string, PlacedPosition[]>();
  for (const [at, segment] of segments.entries()) {
    const next = segments[at + 1];
    if (next?.topic === segment.topic && next.range === segment.range) continue;
    const byGroup = groupBy(byRange.get(rangeKey(segment)) ?? [], ({ group }) => group);
    const furthest = [...byGroup.values()].map((rivals) =>
      rivals.reduce((a, b) => (b.offset > a.offset ? b : a)),
    );
    if (furthest.length > 0) result.set(segment.name, furthest);
  }
  return result;
}
