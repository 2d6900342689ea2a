import { offsetsText } from '../../../basics/counting.js';
import type { FileFacts } from '../file-facts.js';
import type { FileFinding } from '../finding.js';
import { changesIn } from '../logs/changed.js';
import type { ExpectedEnd, SealedFacts } from '../sealed-facts.js';

export const lostEnd: FileFinding = {
  term: 'lost_end',
  aliases: ['named_end'],
  summary: 'a sealed file that lacks records listed in its index or manifest',
  what:
    'The file was truncated or zeroed at a record boundary, so the remaining frames are valid. The index and manifest ' +
    'are the evidence of the loss, so reindex leaves them unchanged. Records after the last index entry may also be lost.',
  node: 'The node reports a bad index and serves the remaining records.',
  next: 'Run "malachi repair" with the other replicas and the metadata. It restores the records, or corrects the sidecars to match the seal.',
  counted: 'with a lost end',
  holds: (file) => file.lostEnd !== undefined,
  describe: ({ lostEnd: offsets }) =>
    offsets
      ? [
          `Records are missing at the end of the file: ${offsetsText(offsets)}, and possibly more. Keep the index and manifest as evidence.`,
        ]
      : [],
  remedy: () => 'repair',
  scrubbedAs: 'gaps',
  flaws: (facts) => {
    // With a known end or baseline, other findings report the loss more precisely.
    const detail = facts.end || changesIn(facts).length > 0 ? null : signOfLoss(facts);
    const { validBytes: position, nextOffset: offset } = facts.file;
    return detail === null ? [] : [{ position, offset, detail }];
  },
};

function signOfLoss({ file, marked }: SealedFacts): string | null {
  if (file.lostEnd) {
    const { first, last } = file.lostEnd;
    return `offsets ${first} to ${last} or more are missing at its end, according to the index or manifest`;
  }
  if (!marked || file.classification !== 'blank') return null;
  return `the file ends in ${file.fileBytes - file.validBytes} zero bytes; sealing removes padding, so records were overwritten`;
}

/** Whether the sidecars list expected records that are missing. If so, do not rebuild them. */
export function provesLoss(file: FileFacts, end: ExpectedEnd | null = null): boolean {
  return file.lostEnd !== undefined && (end === null || file.nextOffset < end.endOffset);
}
