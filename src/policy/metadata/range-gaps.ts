import { larger, smaller } from '../../basics/bigints.js';
import { parseSegmentName, successorOf, type SegmentId } from '../../format/layout/names.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import type { ComparedSegment } from '../segment/model/compare-verdict.js';
import { intactEndOf } from '../segment/model/copy-holding.js';
import { OPERATOR_SEAL_OFFSETS } from '../../control-plane/lost-offsets.js';

/** Offsets between two segments of a range that no supplied copy contains. */
export interface RangeGap extends OffsetRange {
  readonly after: string;
  readonly before: string;
}

/**
 * What could have left the gap on purpose; `null` if records must be missing. Only the metadata can confirm a cause.
 *
 * - `ttl`: whole segments are absent
 * - `operator_seal`: the gap is far larger than any segment. It has fewer than 2^40 offsets if a replica still has
 *   records beyond the seal.
 */
export function possibleCauseOf({
  after,
  before,
  first,
  last,
}: RangeGap): 'ttl' | 'operator_seal' | null {
  if (last - first >= OPERATOR_SEAL_OFFSETS / 2n) return 'operator_seal';
  return successorOf(after) === before ? null : 'ttl';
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
    // A segment that ends with a declared hole spans more offsets than its records do.
    const holes = holdings.flatMap(({ files }) => files.flatMap((file) => file.holes ?? []));
    const holeEnds = holes.map(({ from, count }) => from + count);
    this.#previous = { name, id, end: [...ends, ...holeEnds].reduce(larger) };
  }
}
