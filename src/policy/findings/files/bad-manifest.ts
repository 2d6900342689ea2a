import type { FileFinding } from '../finding.js';
import { provesLoss } from './lost-end.js';

export const badManifest: FileFinding = {
  term: 'bad_manifest',
  aliases: ['bad manifest', 'manifest'],
  summary: 'a manifest that does not match its log file',
  what:
    'Since 0.26, each sealed .log has a .manifest with its record count, size and checksum. This manifest is truncated or ' +
    'describes different records. The records are intact. The manifest of an unsealed file is only a cache and is never reported.',
  node: 'The node trusts a manifest with the right size without reading the log file, so it may misjudge the copy.',
  next: 'Rebuild the manifest with "malachi reindex PATH --apply".',
  counted: 'with a bad manifest',
  holds: (file) => file.manifest.status === 'bad' && !provesLoss(file),
  describe: () => [
    'The manifest does not match the records. A node trusts the manifest without reading them.',
  ],
  remedy: () => 'reindex',
  scrubbedAs: 'bad_index',
  flaws: ({ file, end }) =>
    file.manifest.status === 'bad' && !provesLoss(file, end)
      ? [{ position: null, offset: null, detail: 'manifest' }]
      : [],
};
