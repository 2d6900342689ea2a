import { larger, smaller } from '../../basics/bigints.js';
import { parseSegmentName, type SegmentId } from '../../format/layout/names.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { ComparedSegment } from '../segment/model/compare-verdict.js';
import { intactEndOf } from '../segment/model/copy-holding.js';

/** Offsets between two segments of a range that no supplied copy contains. */
export interface RangeGap extends OffsetRange {
  readonly after: string;
  readonly before: string;
}

/** Whether whole segments are absent. A TTL leaves such a gap too, so only the metadata can show a loss. */
export function skipsSegments({ after, before }: RangeGap): boolean {
  const [previous, next] = [parseSegmentName(after), parseSegmentName(before)];
  return previous !== null && next !== null && next.segment > previous.segment + 1n;
}

/** Finds absent records without metadata: each segment of a range starts where the previous one ends. */
export class RangeGaps {
  readonly gaps: RangeGap[] = [];
  #previous: { readonly name: string; readonly id: SegmentId; readonly end: bigint } | null = null;

  /** Segments must be added in the order of their ids. */
  add({ segment: name, copies }: ComparedSegment): void {
    const id = parseSegmentName(name);
    const holdings = [...copies.values()];
    const starts = holdings.flatMap(({ firstOffset }) => firstOffset ?? []);
    if (!id || starts.length === 0) return;
    const start = starts.reduce(smaller);
    const previous = this.#previous;
    if (previous?.id.topic === id.topic && previous.id.range === id.range && previous.end < start) {
      // A single node need not replicate every segment of a range.
      if (copies.size > 1 || previous.id.segment + 1n === id.segment)
        this.gaps.push({
          after: previous.name,
          before: name,
          first: previous.end,
          last: start - 1n,
        });
    }
    const ends = holdings.map((holding) => intactEndOf(holding) ?? start);
    this.#previous = { name, id, end: ends.reduce(larger) };
  }
}
