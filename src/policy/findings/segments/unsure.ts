import type { Stretch } from '../../common/offset-ranges.js';
import { offsetsText } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const unsureRecords: SegmentFinding = {
  term: 'unsure',
  summary: 'records that are perhaps lost',
  what: "They are only whole where they may be part of a damaged record's value. Inventories do not tell which.",
  next: 'Run the repair that "malachi diagnose" names: it reads the bytes, and tells.',
  tell: (segments) =>
    segments.flatMap(({ segment, unsure }) => unsure.map((run) => doubtSentence(segment, run))),
};

/** Of records that only stand where they may be part of another one's value. */
export function doubtSentence(segment: string, run: Stretch): string {
  return `Perhaps lost of ${segment}: ${offsetsText(run)}. The repair tells.`;
}
