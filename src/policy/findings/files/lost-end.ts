import { offsetsText } from '../../../basics/counting.js';
import type { FileFacts } from '../file-facts.js';
import type { FileFinding } from '../finding.js';
import { changesIn } from '../logs/changed.js';
import type { ExpectedEnd, SealedFacts } from '../sealed-facts.js';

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
  scrubbedAs: 'gaps',
  flaws: (facts) => {
    // Where its end or its past is known, other kinds say the same better.
    const detail = facts.end || changesIn(facts).length > 0 ? null : signOfLoss(facts);
    const { validBytes: position, nextOffset: offset } = facts.file;
    return detail === null ? [] : [{ position, offset, detail }];
  },
};

function signOfLoss({ file, marked }: SealedFacts): string | null {
  if (file.lostEnd) {
    const { first, last } = file.lostEnd;
    return `offsets ${first} to ${last} or more are missing at its end: its index tells of them, or its manifest`;
  }
  if (!marked || file.classification !== 'blank') return null;
  return `${file.fileBytes - file.validBytes} zeros stand at its end, which sealing cuts off: records stood there`;
}

/** Whether sidecars tell of records that the file is to have: then they are the proof of a loss, and not to be made anew. */
export function provesLoss(file: FileFacts, end: ExpectedEnd | null = null): boolean {
  return file.lostEnd !== undefined && (end === null || file.nextOffset < end.endOffset);
}
