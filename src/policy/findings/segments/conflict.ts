import { count } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const conflictingRecords: SegmentFinding = {
  term: 'conflict',
  aliases: ['divergent replicas', 'divergent', 'diverge', 'diverged', 'two histories'],
  summary: 'replicas have different records at the same offset',
  what: 'Both versions are intact, so repair leaves the segment unchanged.',
  next: 'The majority is not necessarily right. Review both versions with the commands that "malachi repair" prints, then choose with --prefer NODE.',
  describe: (segments) =>
    segments.flatMap(({ conflictRecords }) => describeConflict(conflictRecords)),
};

export function describeConflict(records: bigint): string[] {
  return records > 0n ? [`Copies hold different versions of ${count(records, 'record')}.`] : [];
}
