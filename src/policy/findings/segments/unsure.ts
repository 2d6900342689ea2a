import type { OffsetRange } from '../../common/offset-ranges.js';
import { offsetsText } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const unsureRecords: SegmentFinding = {
  term: 'unsure',
  summary: 'records that may be lost',
  what: "The only intact frames with these offsets may be embedded in a corrupt record's value. Inventories cannot show whether they are real records.",
  next: 'Run the repair that "malachi diagnose" prints. It checks the actual bytes.',
  describe: (segments) =>
    segments.flatMap(({ segment, unsure }) =>
      unsure.map((run) => possibleLossSentence(segment, run)),
    ),
};

export function possibleLossSentence(segment: string, run: OffsetRange): string {
  return `${segment}: ${offsetsText(run)} may be lost. Run the repair to find out.`;
}
