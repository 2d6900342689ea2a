import { count } from '../counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const conflictingRecords: SegmentFinding = {
  term: 'conflict',
  summary: 'the same offset holds different records',
  what:
    'Two readings of one record differ, and both are whole. How many copies have the one or the other says ' +
    'nothing about which is right, so nothing is written to the segment.',
  next: 'Look at both with the commands that "malachi repair" prints, and decide with --prefer NODE.',
  tell: (segments) => segments.flatMap(({ conflictRecords }) => tellConflict(conflictRecords)),
};

export function tellConflict(records: bigint): string[] {
  return records > 0n ? [`Copies hold different versions of ${count(records, 'record')}.`] : [];
}
