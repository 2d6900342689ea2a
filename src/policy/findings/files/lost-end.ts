import { offsetsText } from '../counting.js';
import type { FileFinding } from '../finding.js';

export const lostEnd: FileFinding = {
  term: 'lost_end',
  aliases: ['named_end'],
  summary: 'a sealed file ends before records that its sidecars tell of',
  what:
    'The file was cut or zeroed where a record ends, so that its frames look sound. Its index and manifest were made when it was sealed, ' +
    'and are the proof: reindex leaves them alone. More records may have stood behind the last one that an index lists.',
  node: 'It reports a bad index, and serves the records that are left.',
  next: '"malachi repair" with the other copies and the metadata brings the records back, or the sidecars down to the seal.',
  counted: 'with a lost end',
  holds: (file) => file.lostEnd !== undefined,
  tell: ({ lostEnd: offsets }) =>
    offsets
      ? [
          `Records were lost at its end: ${offsetsText(offsets)}, and maybe more. Its sidecars tell of them: keep those.`,
        ]
      : [],
  remedy: () => 'repair',
};
