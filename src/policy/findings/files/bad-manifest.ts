import type { FileFinding } from '../finding.js';
import { provesLoss } from './lost-end.js';

export const badManifest: FileFinding = {
  term: 'bad_manifest',
  aliases: ['bad manifest', 'manifest'],
  summary: 'a manifest that says something else than its file',
  what:
    'Nodes since 0.26 keep a .manifest beside each sealed .log: how many records it has, their bytes and a checksum. This one ' +
    'is cut, or tells of other records. The records are good. Without a .sealed beside it a manifest is a mere ' +
    'cache, and never wrong.',
  node: 'It believes a manifest of the right size without reading the file, and so may take a copy for another than it is.',
  next: '"malachi reindex PATH --apply" writes it anew.',
  counted: 'with a bad manifest',
  holds: (file) => file.manifest.status === 'bad' && !provesLoss(file),
  tell: () => [
    'The manifest beside it says something else than its records. A node believes it without reading these.',
  ],
  remedy: () => 'reindex',
  scrubbedAs: 'bad_index',
  flaws: ({ file, end }) =>
    file.manifest.status === 'bad' && !provesLoss(file, end)
      ? [{ position: null, offset: null, detail: 'manifest' }]
      : [],
};
