import { count, number, offsetsText } from '../../../basics/counting.js';
import type { FileFinding } from '../finding.js';

export const unreadableFrame: FileFinding = {
  term: 'unreadable_frame',
  aliases: ['unreadable_batches', 'first_unreadable_position'],
  summary: 'a frame that has a valid checksum but cannot be decoded',
  what: 'A batch fails to decompress, is malformed or contradicts its header, or a record has inconsistent lengths. The frame was written that way.',
  node: 'Since 0.26, the node counts these records and reports no error, but consumers cannot read past them.',
  next: 'Run "malachi repair" to restore the records from another replica. If no replica has them, see placeholder.',
  counted: 'with unreadable frames',
  holds: (file) => file.unreadableBatches.length > 0,
  describe: (file) =>
    file.unreadableBatches.slice(0, 1).map(({ position, firstOffset: first, records }) => {
      const offsets = offsetsText({ first, last: first + BigInt(records - 1) });
      return `${count(file.unreadableBatches.length, 'frame')} with a valid checksum cannot be decoded, the first at byte ${number(position)}: ${offsets}. The node reports no error, but consumers cannot read past this position.`;
    }),
  remedy: () => 'repair',
  scrubbedAs: 'rot',
  flaws: ({ file }) =>
    file.unreadableBatches.map(({ position, firstOffset, records }) => ({
      position,
      offset: firstOffset,
      detail: `a batch has a valid checksum, but its ${records} records cannot be decoded`,
    })),
};
