import type { Explanation } from '../../policy/findings/finding.js';
import { METADATA_LINE } from '../command-line.js';
import type { ExplanationGroup } from './explanation.js';

/** Verdicts that do not pass, and are no kind of finding. */
export const VERDICT_TERMS = {
  trailing_garbage: {
    term: 'trailing_garbage',
    summary: 'bytes that are no record stand behind the valid end',
    what: 'A copy has other bytes than zeros behind its last good record.',
    next: '"malachi inspect" the copy that is named, then settle or recover it.',
  },
  empty: {
    term: 'empty',
    summary: 'a copy has no log file',
    what: 'The directory is there and holds no record.',
    node: 'It fills the copy from another one once it runs.',
    next: '"malachi diagnose" tells what to do before the node is started.',
  },
  extra: {
    term: 'extra',
    summary: 'the metadata do not list the segment',
    what: 'Copies are there of a segment that the control plane does not know, or no longer.',
    next: 'Take the metadata of every topic anew before anything is removed: a node deletes the directories that are not listed.',
  },
  lagging: {
    term: 'lagging',
    summary: 'only says that the numbers of records differ',
    what:
      'On an active segment that is usual. On a sealed one, some copy is short or past the end: those that are ' +
      '"not at the seal". Past it: "malachi plan-overrun", then settle. Short of it: a backfill.',
    next: 'The nodes that are named are the minority, and the minority may be right.',
  },
  length_mismatch: {
    term: 'length_mismatch',
    summary: 'the copies agree, and not with the recorded length',
    what:
      'The segment is sealed, and a copy holds another number of records than the control plane recorded, or as ' +
      'many at other offsets.',
    next: `Take the metadata anew ("${METADATA_LINE}"); then plan and settle.`,
  },
  content: {
    term: 'content',
    summary: 'as many records, and different ones',
    what: 'The digests over the records differ: at least one copy is not what was written.',
    next: '"malachi dump" each copy and diff them: the minority is named, and nothing here says which one is right.',
  },
} satisfies Record<string, Explanation>;

/** The verdicts of `compare`. */
export const comparing: ExplanationGroup = {
  title: 'Verdicts of compare (the first that holds; see also damaged, unreadable)',
  terms: [
    ...Object.values(VERDICT_TERMS),
    {
      term: 'benign',
      summary: 'the same records in other files',
      what:
        'Copies differ as files (where they were rolled, a blank tail) and hold the same records; or no copy ' +
        'holds any and none is recorded.',
      next: 'Nothing.',
    },
    {
      term: 'identical',
      summary: 'the same records in the same files',
      what: 'The copies are equal byte by byte.',
      next: 'Nothing.',
    },
    {
      term: 'met',
      summary: "in compare --copies: the copy's records are those of the seal",
      what: 'The copy of a sealed segment holds as many records as the control plane recorded, at its offsets, in as many bytes.',
      next: 'Nothing.',
    },
    {
      term: 'off',
      aliases: ['off_seal', 'not at the seal'],
      summary: "in compare --copies: the copy's records are not those of the seal",
      what:
        'The copy of a sealed segment holds another number of records than the control plane recorded, or other ' +
        'offsets or bytes, or it is not there. A copy that could not be read is neither met nor off.',
      next: 'More records: plan-overrun and settle. Fewer: a backfill. Damaged: see torn and rot.',
    },
    {
      term: 'control mismatch',
      aliases: ['mismatch', 'control', 'control ok'],
      summary: 'compare: the copies are not what the metadata says',
      what:
        'At least one copy is not at the seal of its segment, or the metadata do not list a segment. "Control ok" ' +
        'says that there is none of that; the copies may still differ from each other.',
      next: 'The table "not at the seal" and the verdicts name the copies.',
    },
    {
      term: 'unavailable',
      aliases: ['control unavailable'],
      summary: 'compare was given no metadata',
      what: 'What should be there is not known, so that the comparison never passes (exit 1).',
      next: `Take the metadata from a node that runs, "${METADATA_LINE}", and give it with --metadata.`,
    },
  ],
};
