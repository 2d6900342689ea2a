import { goodAfterSettleCopy } from '../copies/good-after-settle.js';
import type { CopyFinding } from '../copy-facts.js';
import type { IndexReport } from '../file-facts.js';
import type { FileFinding } from '../finding.js';
import { provesLoss } from './lost-end.js';

export const badIndex: FileFinding & CopyFinding = {
  term: 'bad_index',
  aliases: ['bad index', 'index', 'sidecar'],
  summary: 'a sidecar index that points to a wrong place',
  what:
    'The .idx beside a sealed file lists where records stand. An entry points at no record with its offset, ' +
    'the entries do not ascend, or the size is no multiple of 16. The records are good: the index is a hint ' +
    'and has no checksum. reindex also tells missing ones and other ones (right, with another interval).',
  node: 'It reads on from the start of the file where the index is wrong, which is slow, and reports it.',
  next: '"malachi reindex PATH --apply" writes it anew.',
  tone: 'work',
  meaning: 'Its records are good, and its sidecar index is not.',
  story: (records) => `${records}, and a damaged index`,
  counted: 'with a bad index',
  holds: (file) => file.index.status === 'bad' && !provesLoss(file),
  tell: ({ index }) => [`The sidecar index ${faultOf(index)}. ${ONLY_SLOWER}`],
  remedy: () => 'reindex',
  flaws: ({ file, end }) => {
    const { status, detail, position } = file.index;
    if (status !== 'bad' || detail === null || provesLoss(file, end)) return [];
    return [{ position: Number(position), offset: null, detail }];
  },
  // Settling writes the index anew.
  holdsOfCopy: (facts) =>
    'copy' in facts && facts.copy.status === 'bad_index' && !goodAfterSettleCopy.holdsOfCopy(facts),
};

export const ONLY_SLOWER = 'Reads stay right without it, only slower.';

function faultOf({ detail, position }: IndexReport): string {
  if (detail === 'trailing_bytes')
    return 'ends inside an entry, or holds more than an index of this file can';
  const fault =
    detail === 'order' ? 'does not stand behind the one before it' : 'points at no such record';
  return `has an entry (position ${position}) that ${fault}`;
}
