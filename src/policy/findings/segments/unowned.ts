import { readIn, type CopyHolding } from '../../model/copy-holding.js';
import { joined, overlapping, type Stretch } from '../../common/offset-ranges.js';
import { stretchesText } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const unownedRecords: SegmentFinding = {
  term: 'unowned',
  summary: 'records whose offsets the metadata gives to no segment',
  what: 'They stand behind the recorded end of a segment, and the next one starts later. Most likely the metadata is old, or was changed.',
  next: 'Do not cut them. Take the metadata anew with "malachi metadata": see retake.',
  tell: (segments) =>
    segments
      .filter(({ unowned }) => unowned.length > 0)
      .map(
        ({ segment, unowned }) =>
          `In no segment of the metadata: ${stretchesText(unowned)}, behind the end of ${segment}.`,
      ),
};

/** Those of some offsets at which a copy has records. */
export function recordsAmong(
  offsets: Stretch,
  copies: ReadonlyMap<string, CopyHolding>,
): Stretch[] {
  return overlapping(joined([...copies.values()].flatMap(readIn)), offsets);
}
