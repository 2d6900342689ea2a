import { compareBigints } from '../basics/bigints.js';
import { InvalidInputError } from '../errors.js';
import type { JsonLocation } from '../json/json-node.js';
import { endOffset, type ListedSegment } from './listed-segment.js';
import { compareUtf8 } from './utf8-order.js';

/** The offsets that a segment covers. */
type Extent = Pick<ListedSegment, 'topic' | 'range' | 'name' | 'startOffset'> &
  ({ readonly state: 'active' } | { readonly state: 'sealed'; readonly length: bigint });

export interface PlacedExtent {
  readonly entry: Extent;
  readonly place: JsonLocation;
}

/**
 * Rejects segments of the same range with overlapping offsets, because reads would be ambiguous. An
 * active segment has no upper bound. An empty sealed segment covers no offsets.
 * @throws {InvalidInputError} pointing at the later segment's start offset.
 */
export function refuseOverlaps(segments: readonly PlacedExtent[]): void {
  const sequence = segments.filter(({ entry }) => !isEmpty(entry)).sort(compareStarts);
  let previous: PlacedExtent | null = null;
  for (const next of sequence) {
    if (previous && isSameRange(previous.entry, next.entry)) refuseOverlap(previous, next);
    previous = next;
  }
}

function refuseOverlap({ entry: previous }: PlacedExtent, next: PlacedExtent): void {
  const { startOffset } = next.entry;
  const error = (expectation: string): InvalidInputError =>
    new InvalidInputError(
      `${next.place.toString()}/start_offset: expected ${expectation}, found ${startOffset}`,
    );
  if (previous.state === 'active') {
    throw error(
      `an offset below ${previous.startOffset}, where the active segment ${previous.name} starts`,
    );
  }
  const end = endOffset(previous);
  if (startOffset < end) {
    throw error(`an offset of at least ${end}, where ${previous.name} ends if its length is right`);
  }
}

function isEmpty(segment: Extent): boolean {
  return segment.state === 'sealed' && segment.length === 0n;
}

function isSameRange(a: Extent, b: Extent): boolean {
  return a.topic === b.topic && a.range === b.range;
}

function compareStarts({ entry: a }: PlacedExtent, { entry: b }: PlacedExtent): number {
  return (
    compareUtf8(a.topic, b.topic) ||
    compareBigints(a.range, b.range) ||
    compareBigints(a.startOffset, b.startOffset)
  );
}

/** Returns the inclusive offset gaps between a range's segments, keyed by the preceding segment. */
export function unownedOffsets(
  segments: readonly ListedSegment[],
): Map<string, { readonly first: bigint; readonly last: bigint }> {
  return new Map(
    segments.flatMap((segment, at) => {
      const next = segments[at + 1];
      if (segment.state !== 'sealed' || !next || !isSameRange(segment, next)) return [];
      const first = endOffset(segment);
      return first < next.startOffset
        ? [[segment.name, { first, last: next.startOffset - 1n }]]
        : [];
    }),
  );
}
