import { hasBadIndex } from '../../model/copy-holding.js';
import { goodAfterSettleCopy } from '../copies/good-after-settle.js';
import type { CopyFinding } from '../copy-facts.js';
import type { IndexReport } from '../file-facts.js';
import type { FileFinding } from '../finding.js';
import { provesLoss } from './lost-end.js';

export const badIndex: FileFinding & CopyFinding = {
  term: 'bad_index',
  aliases: ['bad index', 'index', 'sidecar', 'sidecar index'],
  summary: 'a sidecar index with invalid entries',
  what:
    'The .idx file maps offsets to byte positions in a sealed log file. An entry points to the wrong position, ' +
    'the entries are out of order, or the size is not a multiple of 16. The records are intact: the index is only a hint ' +
    'and has no checksum. reindex also reports "missing" indexes and "other" ones (valid, with a different interval).',
  node: 'The node reports the index and falls back to a slower scan from the start of the file.',
  next: 'Rebuild the index with "malachi reindex PATH --apply".',
  tone: 'work',
  meaning: 'The records are intact, but the sidecar index is corrupt.',
  describeCopy: (records) => `${records}, with a corrupt index`,
  counted: 'with a bad index',
  holds: (file) => file.index.status === 'bad' && !provesLoss(file),
  describe: ({ index }) => [`The sidecar index ${faultOf(index)}. ${ONLY_SLOWER}`],
  remedy: () => 'reindex',
  flaws: ({ file, end }) => {
    const { status, detail, position } = file.index;
    if (status !== 'bad' || detail === null || provesLoss(file, end)) return [];
    return [{ position: Number(position), offset: null, detail }];
  },
  // Settle rebuilds the index anyway.
  appliesToCopy: (facts) =>
    'copy' in facts && hasBadIndex(facts.copy) && !goodAfterSettleCopy.appliesToCopy(facts),
};

export const ONLY_SLOWER = 'Reads are still correct, but slower.';

function faultOf({ detail, position }: IndexReport): string {
  if (detail === 'trailing_bytes') return 'ends inside an entry or is too large for this file';
  const fault = detail === 'order' ? 'is out of order' : 'does not point to the expected record';
  return `has an entry (position ${position}) that ${fault}`;
}
