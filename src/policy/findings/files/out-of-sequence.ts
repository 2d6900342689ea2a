import { count, number } from '../../../basics/counting.js';
import type { FileFinding } from '../finding.js';

export const outOfSequence: FileFinding = {
  term: 'out of sequence',
  aliases: ['out_of_sequence'],
  summary: 'records whose offsets are not one after the other',
  what:
    "A record's offset is its place: the file's first offset plus the number of records before it. These " +
    'carry another one. The checksums hold, so they were written that way.',
  node: 'Before 0.26 it counts records by their place and does not compare; since, see bad_offset.',
  next: 'Compare the copy with the others: "malachi compare". Let a good copy replace it.',
  counted: 'out of sequence',
  holds: ({ offsets }) => offsets.outOfSequence > 0,
  tell: ({ offsets: { outOfSequence: records, firstOutOfSequencePosition: position } }) =>
    position === null
      ? []
      : [
          `${count(records, 'record')} out of sequence, the first at byte ${number(position)}: the payload carries another offset than its place in the file says.`,
        ],
  remedy: () => 'repair',
  scrubbedAs: 'gaps',
  flaws: ({ file }) => {
    const { outOfSequence: records, firstOutOfSequencePosition: position } = file.offsets;
    const detail = `${records} records carry another offset than their place in the file has`;
    return outOfSequence.holds(file) ? [{ position, offset: null, detail }] : [];
  },
};
