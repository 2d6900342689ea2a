import { count, number, offsetsText } from '../../../basics/counting.js';
import type { FileFinding } from '../finding.js';

export const unreadableFrame: FileFinding = {
  term: 'unreadable_frame',
  aliases: ['unreadable_batches', 'first_unreadable_position'],
  summary: 'a checksum holds, and what it covers cannot be read',
  what:
    'The entries of a batch do not inflate, are malformed, or are not what its header says of them; or the lengths inside a ' +
    'record do not fit. Such bytes were written that way.',
  node: 'Since 0.26 it counts these records and finds nothing wrong. Every reader stops there.',
  next: '"malachi repair" takes them from a copy in which they can be read; if there is none, see filled.',
  counted: 'with unreadable frames',
  holds: (file) => file.unreadableBatches.length > 0,
  tell: (file) =>
    file.unreadableBatches.slice(0, 1).map(({ position, firstOffset: first, records }) => {
      const offsets = offsetsText({ first, last: first + BigInt(records - 1) });
      return `${count(file.unreadableBatches.length, 'frame')} with a good checksum cannot be read, the first at byte ${number(position)}: ${offsets}. A node finds nothing wrong, and every reader stops there.`;
    }),
  remedy: () => 'repair',
  scrubbedAs: 'rot',
  flaws: ({ file }) =>
    file.unreadableBatches.map(({ position, firstOffset, records }) => ({
      position,
      offset: firstOffset,
      detail: `the checksum of a batch holds, and its ${records} records cannot be read`,
    })),
};
