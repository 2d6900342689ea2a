import { readableRangesOf, type CopyHolding } from '../../model/copy-holding.js';
import { mergeRanges, intersectRanges, type OffsetRange } from '../../common/offset-ranges.js';
import { offsetRangesText } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const unownedRecords: SegmentFinding = {
  term: 'unowned',
  summary: 'records whose offsets the metadata assigns to no segment',
  what: 'The records are between the sealed end of one segment and the start of the next. The metadata is probably stale or was edited.',
  next: 'Do not truncate the records. Refresh the metadata with "malachi metadata" (see refresh).',
  describe: (segments) =>
    segments
      .filter(({ unowned }) => unowned.length > 0)
      .map(
        ({ segment, unowned }) =>
          `The metadata assigns ${offsetRangesText(unowned)}, after the end of ${segment}, to no segment.`,
      ),
};

/** The parts of `offsets` that are readable in at least one copy. */
export function recordsAmong(
  offsets: OffsetRange,
  copies: ReadonlyMap<string, CopyHolding>,
): OffsetRange[] {
  return intersectRanges(mergeRanges([...copies.values()].flatMap(readableRangesOf)), offsets);
}
