import { groupBy } from '../../../basics/lists.js';
import { SHOWN_LOSSES, count, sentenceList } from '../../../basics/counting.js';
import type { SegmentFinding, NotKnown, SegmentLosses, SegmentNotKnown } from '../segment-facts.js';

export const openQuestions: SegmentFinding = {
  term: 'not_known',
  aliases: ['not known', 'same_records', 'keeps_up'],
  summary: 'what inventories cannot tell',
  what:
    'An inventory has one digest and one size for a range of records. Of copies that hold different parts of a range it does ' +
    'not tell whether they agree (same_records), nor what the records take up to a seal inside it (byte_size), nor ' +
    'how many of them stood in the damage at the end of a copy (damaged_end). Inventories of running nodes are of different times: ' +
    'one that is behind may have caught up since (keeps_up).',
  next: 'Follow the steps: repair and settle read the bytes on each host, and new inventories tell before the start.',
  tell: (segments) =>
    notKnownSentences(segments.flatMap((facts) => notKnownOf(facts.segment, facts))),
};

const FINER = '"malachi inventory --records --range-records 1"';

const OPEN_QUESTIONS: Readonly<Record<NotKnown['what'], string>> = {
  same_records: `agree in all records that they share. ${FINER} finds out`,
  byte_size: `have the recorded size up to the seal. "malachi settle" finds out, as does ${FINER}`,
  damaged_end: 'can give each other all that stood in a damaged end. "malachi repair" finds out',
  keeps_up:
    'keep up. "malachi inventory --records" on one such node alone finds out: if that node is named again, stop the nodes and diagnose them',
};

export function notKnownOf(segment: string, { notKnown }: SegmentLosses): SegmentNotKnown[] {
  return notKnown.map((doubt) => ({ segment, ...doubt }));
}

/** A sentence for each open question, with the command that answers it. */
export function notKnownSentences(doubts: readonly SegmentNotKnown[] = []): string[] {
  return [...groupBy(doubts, ({ what }) => what)].map(([what, group]) => {
    const names = [...new Set(group.map(({ segment }) => segment))];
    const which =
      names.length > SHOWN_LOSSES ? count(names.length, 'segment') : sentenceList(names);
    const nodes = [...new Set(group.flatMap(({ node }) => node ?? []))];
    const where = nodes.length > 0 ? ` on ${sentenceList(nodes)}` : '';
    return `Not known from inventories: whether the copies of ${which}${where} ${OPEN_QUESTIONS[what]}.`;
  });
}
