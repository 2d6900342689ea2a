import { FETCH_COMMAND } from '../../policy/commands/command-call.js';
import type { Explanation } from '../../policy/segment/findings/finding.js';
import type { ExplanationGroup } from './explanation.js';

/** Failing verdicts that have no entry in the registry of findings. */
export const VERDICT_TERMS = {
  trailing_garbage: {
    term: 'trailing_garbage',
    summary: 'invalid bytes follow the last valid record',
    what: 'A copy has non-zero bytes after its last intact record.',
    next: 'Run "malachi inspect" on the listed copy, then settle or recover it.',
  },
  empty: {
    term: 'empty',
    summary: 'a copy has no log file',
    what: 'The directory exists but contains no records.',
    node:
      'The node backfills the copy after it starts, unless it is the primary of an active ' +
      'segment.',
    next: 'Run "malachi diagnose" before starting the node.',
  },
  extra: {
    term: 'extra',
    summary: 'the metadata does not list the segment',
    what: 'The segment exists on disk, but it was deleted or is newer than the metadata.',
    next:
      'Refresh the metadata of all topics before removing anything. Nodes delete unlisted ' +
      'directories.',
  },
  lagging: {
    term: 'lagging',
    summary: 'the copies have different record counts',
    what:
      'This is normal for an active segment. For a sealed segment, a copy is shorter or ' +
      'longer than the sealed length. Settle an overrun (see "malachi plan-overrun"), and ' +
      'repair or backfill a short copy.',
    next: 'The listed nodes are the minority, which may still be correct.',
  },
  length_mismatch: {
    term: 'length_mismatch',
    summary: 'the copies agree with each other but not with the sealed length',
    what: 'The record count or the offsets of a sealed segment differ from the metadata.',
    next: `Refresh the metadata (${FETCH_COMMAND}), then run plan-overrun and settle.`,
  },
  content: {
    term: 'content',
    summary: 'the copies have the same record count but different records',
    what: 'The record digests differ, so at least one copy does not contain the original records.',
    next:
      'Run "malachi dump" on each copy and diff the output. The listed minority may still be ' +
      'correct.',
  },
} satisfies Record<string, Explanation>;

/** The verdicts of `compare`. */
export const comparing: ExplanationGroup = {
  title: 'Verdicts of compare (first match; see also damaged, unreadable)',
  terms: [
    ...Object.values(VERDICT_TERMS),
    {
      term: 'benign',
      summary: 'the same records in a different file layout',
      what:
        'The copies differ only in file boundaries or blank tails, or all are empty as ' +
        'expected.',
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
      summary: 'in compare --copies: the copy matches the seal',
      what: 'The record count, offsets and size match the metadata.',
      next: 'Nothing.',
    },
    {
      term: 'off',
      aliases: ['off_seal', 'not at the seal'],
      summary: 'in compare --copies: the copy does not match the seal',
      what:
        'The copy is missing, or its record count, offsets or size differ from the metadata. ' +
        'An unreadable copy is neither met nor off.',
      next: 'Settle an overrun. Repair or backfill a short copy. For corruption, see torn and rot.',
    },
    {
      term: 'control mismatch',
      aliases: ['mismatch', 'control', 'control ok'],
      summary: 'compare: the copies do not match the metadata',
      what:
        'A copy does not match its seal, or the metadata does not list a segment. "Control ok" ' +
        'rules out both, but the copies may still differ from each other.',
      next: 'See the tables of "malachi compare" for the affected copies.',
    },
    {
      term: 'unavailable',
      aliases: ['control unavailable'],
      summary: 'compare was given no metadata',
      what: 'Without metadata the expected records are unknown, so compare exits with code 1.',
      next: `Fetch the metadata with ${FETCH_COMMAND} and pass it with --metadata.`,
    },
  ],
};
