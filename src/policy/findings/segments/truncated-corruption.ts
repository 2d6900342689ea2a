import { sentenceList } from '../../../basics/counting.js';
import { groupBy } from '../../../basics/lists.js';
import type { CopyNeed, SegmentFinding } from '../segment-facts.js';

export const truncatedCorruption: SegmentFinding = {
  term: 'cut off',
  summary: 'a corrupt tail that may have contained records',
  what:
    'Neither a seal nor another replica shows where the copy should end, so repair truncates it after the last intact record. Repair also ' +
    'removes records whose offsets do not fit the segment, and replaces versions found after corruption with those that other nodes serve.',
  next: 'Back up the copy first, as "malachi diagnose" describes. See backup and heal.',
  describe: (segments) =>
    segments.flatMap(({ segment, copies }) =>
      [...groupBy(copies.filter(truncatesCorruption), ({ reason }) => reason)].map(
        ([reason, group]) =>
          `${segment} on ${sentenceList(group.map(({ node }) => node))}: ${reason}.`,
      ),
    ),
};

/** Whether repair will truncate corrupt bytes that may have contained records. */
export function truncatesCorruption({ need, reason }: CopyNeed): boolean {
  return need === 'repair' && reason !== null;
}
