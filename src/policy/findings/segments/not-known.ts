import { groupBy } from '../../../basics/lists.js';
import { SHOWN_LOSSES, count, sentenceList } from '../../../basics/counting.js';
import { exactWords } from '../../model/held-range.js';
import type { SegmentStretch } from '../../common/offset-ranges.js';
import type { SegmentFinding, NotKnown, SegmentLosses, SegmentNotKnown } from '../segment-facts.js';

export const openQuestions: SegmentFinding = {
  term: 'not_known',
  aliases: ['not known', 'same_records', 'true_record', 'keeps_up'],
  summary: 'what inventories cannot tell',
  what:
    'An inventory has one digest and one size for a range of records. Of copies that hold different parts of a range it does ' +
    'not tell whether they agree (same_records), nor what the records take up to a seal inside it (byte_size), nor ' +
    'how many of them stood in the damage at the end of a copy (damaged_end). Inventories of running nodes are of different times: ' +
    'one that is behind may have caught up since (keeps_up). Whether a differing frame behind a damage is a record or part of ' +
    'a value, only its bytes tell (true_record).',
  next:
    'Follow the steps: repair and settle read the bytes on each host, and new inventories tell before the start. ' +
    'To know at once, take all inventories with --exact SEGMENT:FIRST-LAST for the offsets in question.',
  tell: (segments) =>
    notKnownSentences(segments.flatMap((facts) => notKnownOf(facts.segment, facts))),
};

const OPEN_QUESTIONS: Readonly<Record<NotKnown['what'], string>> = {
  same_records: 'agree in all records that they share',
  true_record:
    'differ in records, or only in frames that do not count. "malachi repair" with all copies finds out',
  byte_size: 'have the recorded size up to the seal, which repair and settle check',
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
    return `Not known from inventories: whether the copies of ${which}${where} ${OPEN_QUESTIONS[what]}.${finerInventory(group)}`;
  });
}

/** The offsets whose records, digested one by one, answer such questions. */
export function offsetsToDigest(doubts: readonly SegmentNotKnown[]): SegmentStretch[] {
  return doubts.flatMap(({ segment, what, first, last }) => {
    if (what === 'same_records') return { segment, first, last };
    return what === 'byte_size' ? { segment, first: last, last } : [];
  });
}

function finerInventory(doubts: readonly SegmentNotKnown[]): string {
  const options = exactWords(offsetsToDigest(doubts)).map((word) => `--exact ${word}`);
  if (options.length === 0) return '';
  const rest =
    options.length > SHOWN_LOSSES ? ', with an --exact for each not_known of --json' : '';
  return ` "malachi inventory --records ${options.slice(0, SHOWN_LOSSES).join(' ')}" on each host finds out${rest}.`;
}
