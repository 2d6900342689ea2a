import type { Snapshot } from '../../control-plane/snapshot.js';
import { parseSegmentName, rangeKey } from '../../format/layout/names.js';

/** Returns a test for whether a later write or roll can open a segment of some name. */
export function futureNames(snapshot: Snapshot): (segment: string) => boolean {
  const { segments, emptyRanges = [], retiredRanges } = snapshot;
  const nextNumbers = new Map(emptyRanges.map((range) => [rangeKey(range), 0n]));
  for (const entry of segments) nextNumbers.set(rangeKey(entry), entry.segment + 1n);
  return (segment) => {
    const id = parseSegmentName(segment);
    if (!id || retiredRanges?.has(rangeKey(id))) return false;
    const next = nextNumbers.get(rangeKey(id));
    return next !== undefined && id.segment >= next;
  };
}
