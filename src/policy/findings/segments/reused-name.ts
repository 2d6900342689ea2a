import { sentenceList } from '../../../basics/counting.js';
import type { SegmentFinding } from '../segment-facts.js';

export const REUSED_NAME_REASON =
  'this copy may belong to an earlier segment of the same name: it shares no record with the ' +
  'other copies, and it is fenced or much older than the segment';

/** Describes records that have only one version, on sources that may hold an earlier segment. */
export function suspectSentence(records: string, suspects: readonly string[]): string {
  return `Found ${records} only on ${sentenceList(suspects)}, in files that may belong to an earlier segment of the same name.`;
}

export const reusedName: SegmentFinding = {
  term: 'reused name',
  summary: 'a copy that may belong to a deleted segment of the same name',
  what: 'A recreated topic starts again at segment 0. A node that missed the deletion still has the old files.',
  next: 'Check the records with "malachi dump". Repair with --prefer for that node to keep them, or for another node to discard them.',
  describe: (segments) =>
    segments.flatMap(({ segment, copies }) =>
      copies
        .filter(({ reason }) => reason === REUSED_NAME_REASON)
        .map(({ node, reason }) => `${segment} on ${node}: ${reason}.`),
    ),
};
