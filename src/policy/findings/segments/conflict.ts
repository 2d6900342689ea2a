import { count } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const conflictingRecords: SegmentFinding = {
  term: 'conflict',
  summary: 'the same offset holds different records',
  what: 'Two readings of one record differ, and both are whole, so nothing is written to the segment.',
  next:
    'How many copies agree does not tell which is right. ' +
    'Look at both with the commands that "malachi repair" prints, and decide with --prefer NODE.',
  tell: (segments) => segments.flatMap(({ conflictRecords }) => tellConflict(conflictRecords)),
};

export function tellConflict(records: bigint): string[] {
  return records > 0n ? [`Copies hold different versions of ${count(records, 'record')}.`] : [];
}
