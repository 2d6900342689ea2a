import type { Snapshot } from '../../control-plane/snapshot.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';

/** Removes the offsets that were purged on purpose. They are neither lost nor to be replayed. */
export function withoutPurged<Range extends OffsetRange>(
  ranges: readonly Range[],
  segment: string,
  snapshot: Snapshot | null,
): readonly Range[] {
  const start = snapshot?.byName.get(segment)?.logicalStart;
  if (start === undefined) return ranges;
  return ranges
    .filter(({ last }) => last >= start)
    .map((range) => (range.first < start ? { ...range, first: start } : range));
}
