import { ONLY_SLOWER } from './bad-index.js';
import { count } from '../../../basics/counting.js';
import type { FileFinding } from '../finding.js';

export const staleIndex: FileFinding = {
  term: 'stale index',
  aliases: ['stale_index', 'partial', 'partial index'],
  summary: 'a sidecar index that is valid but incomplete',
  what:
    'A node indexes the first record and then one record per interval. This index matches no interval: ' +
    'it lacks the first entry (reindex reports "partial") or later entries.',
  node: 'The node finds every record, but reads may be slower.',
  next: 'Rebuild the index with "malachi reindex PATH --apply".',
  counted: 'with a stale index',
  holds: ({ index }) => index.status === 'stale',
  describe: ({ index: { detail, entries } }) => {
    const lack =
      detail === 'first' && entries !== null
        ? `with ${count(entries, 'entry', 'entries')} it lacks the first record`
        : 'its entries are valid, but some are missing';
    return [`The sidecar index is stale: ${lack}. ${ONLY_SLOWER}`];
  },
  remedy: () => 'reindex',
  scrubbedAs: 'bad_index',
  // Do not alert on missing later entries: a backfill appends without updating the index.
  flaws: ({ file }) =>
    file.index.detail === 'first' ? [{ position: 0, offset: null, detail: 'first' }] : [],
};
