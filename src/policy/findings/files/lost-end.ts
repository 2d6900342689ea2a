import { offsetsText } from '../counting.js';
import type { FileFinding } from '../finding.js';

export const lostEnd: FileFinding = {
  term: 'lost_end',
  aliases: ['named_end'],
  summary: 'a sealed file ends before records that its index tells of',
  what:
    'The file was cut or zeroed where a record ends, so that its frames look sound. Its index was made when it was sealed, ' +
    'and is the proof: reindex leaves it alone. More records may have stood behind the last one that it lists.',
  node: 'It reports a bad index, and serves the records that are left.',
  next: '"malachi repair" with the other copies and the metadata brings the records back, or the index down to the seal.',
  counted: 'with a lost end',
  holds: (file) => file.lostEnd !== undefined,
  tell: ({ lostEnd: offsets }) =>
    offsets
      ? [
          `Records were lost at its end: ${offsetsText(offsets)}, and maybe more. Its index tells of them: keep it.`,
        ]
      : [],
  remedy: () => 'repair',
};
