import { ONLY_SLOWER } from './bad-index.js';
import { count } from '../../../basics/counting.js';
import type { FileFinding } from '../finding.js';

export const staleIndex: FileFinding = {
  term: 'stale index',
  aliases: ['stale_index', 'partial', 'partial index'],
  summary: 'a sidecar index whose entries are right, and that lacks others',
  what:
    'A node lists the first record, then each one that starts an interval or more behind the last one listed. ' +
    'No interval makes this index: it lacks the first record (reindex calls it partial), or others between or ' +
    'behind its entries.',
  node: 'It finds every record, and may read much more than it has to.',
  next: '"malachi reindex PATH --apply" writes it anew.',
  counted: 'with a stale index',
  holds: ({ index }) => index.status === 'stale',
  tell: ({ index: { detail, entries } }) => {
    const lack =
      detail === 'first' && entries !== null
        ? `with ${count(entries, 'entry', 'entries')} it lacks the first record`
        : 'its entries are right, and others between or behind them are missing';
    return [`The sidecar index is stale: ${lack}. ${ONLY_SLOWER}`];
  },
  remedy: () => 'reindex',
  scrubbedAs: 'bad_index',
  // One that lacks what was appended after it was made is no cause for an alert: a backfill does that.
  flaws: ({ file }) =>
    file.index.detail === 'first' ? [{ position: 0, offset: null, detail: 'first' }] : [],
};
