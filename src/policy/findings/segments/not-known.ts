import { groupBy } from '../../../basics/lists.js';
import { MAX_LISTED_RANGES, count, sentenceList } from '../../../basics/counting.js';
import { exactArguments } from '../../model/digested-range.js';
import type { SegmentOffsetRange } from '../../common/offset-ranges.js';
import type { SegmentFinding, NotKnown, SegmentLosses, SegmentNotKnown } from '../segment-facts.js';

export const openQuestions: SegmentFinding = {
  term: 'not_known',
  aliases: ['not known', 'same_records', 'true_record', 'keeps_up'],
  summary: 'questions that inventories cannot answer',
  what:
    'An inventory has one digest and one size per range of records. It cannot show whether copies with different parts of a range ' +
    'agree (same_records), the size up to a seal inside a range (byte_size), or how many records a corrupt tail contained (damaged_end). ' +
    'A running node that appears to lag may have caught up since its inventory (keeps_up). A differing frame after corruption ' +
    'may be a record or part of a value (true_record).',
  next:
    'Follow the steps: repair and settle check the actual bytes, and new inventories verify the result before the nodes start. ' +
    'For an immediate answer, take all inventories with --exact SEGMENT:FIRST-LAST.',
  describe: (segments) =>
    notKnownSentences(segments.flatMap((facts) => notKnownOf(facts.segment, facts))),
};

const OPEN_QUESTIONS: Readonly<Record<NotKnown['what'], string>> = {
  same_records: 'agree on all shared records',
  true_record:
    'have conflicting records or differ only in embedded frames or placeholders. Run "malachi repair" with all copies to check',
  byte_size: 'match the sealed size. Repair and settle check this',
  damaged_end: 'together contain every record of a corrupt tail. Run "malachi repair" to check',
  keeps_up:
    'are keeping up. Rerun "malachi inventory --records" on one lagging node only. If that node is reported again, stop the nodes and diagnose them',
};

export function notKnownOf(segment: string, { notKnown }: SegmentLosses): SegmentNotKnown[] {
  return notKnown.map((question) => ({ segment, ...question }));
}

/** A sentence for each open question, with the command that answers it. */
export function notKnownSentences(questions: readonly SegmentNotKnown[] = []): string[] {
  return [...groupBy(questions, ({ what }) => what)].map(([what, group]) => {
    const names = [...new Set(group.map(({ segment }) => segment))];
    const which =
      names.length > MAX_LISTED_RANGES ? count(names.length, 'segment') : sentenceList(names);
    const nodes = [...new Set(group.flatMap(({ node }) => node ?? []))];
    const where = nodes.length > 0 ? ` on ${sentenceList(nodes)}` : '';
    return `Not known from inventories: whether the copies of ${which}${where} ${OPEN_QUESTIONS[what]}.${exactInventoryHint(group)}`;
  });
}

/** The offsets that need per-record digests to answer these questions. */
export function offsetsToDigest(questions: readonly SegmentNotKnown[]): SegmentOffsetRange[] {
  return questions.flatMap(({ segment, what, first, last }) => {
    if (what === 'same_records') return { segment, first, last };
    return what === 'byte_size' ? { segment, first: last, last } : [];
  });
}

/** Keeps the optional command readable when many ranges are unverified. */
const MAX_EXACT_OPTIONS = 20;

function exactInventoryHint(questions: readonly SegmentNotKnown[]): string {
  const options = exactArguments(offsetsToDigest(questions)).map((word) => `--exact ${word}`);
  if (options.length === 0) return '';
  if (options.length > MAX_EXACT_OPTIONS)
    return ' To compare record by record, see malachi explain not_known. --json lists the offsets.';
  return ` Optional: to compare record by record, run "malachi inventory --records ${options.join(' ')}" on each host.`;
}
