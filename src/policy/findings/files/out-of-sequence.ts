import { count, number } from '../../../basics/counting.js';
import type { FileFinding } from '../finding.js';

export const outOfSequence: FileFinding = {
  term: 'out of sequence',
  aliases: ['out_of_sequence'],
  summary: 'records whose offsets are not consecutive',
  what:
    "A record's offset must equal the file's base offset plus the number of preceding records. These records " +
    'have different offsets. Their checksums are valid, so they were written that way.',
  node: 'Before 0.26, nodes count records by position and ignore the stored offset. For later versions, see bad_offset.',
  next: 'Run "malachi compare", then repair the copy from a good replica.',
  counted: 'out of sequence',
  holds: ({ offsets }) => offsets.outOfSequence > 0,
  describe: ({ offsets: { outOfSequence: records, firstOutOfSequencePosition: position } }) =>
    position === null
      ? []
      : [
          `${count(records, 'record')} out of sequence, the first at byte ${number(position)}: the stored offset does not match the record's position in the file.`,
        ],
  remedy: () => 'repair',
  scrubbedAs: 'gaps',
  flaws: ({ file }) => {
    const { outOfSequence: records, firstOutOfSequencePosition: position } = file.offsets;
    const detail = `${records} records have an offset that does not match their position in the file`;
    return outOfSequence.holds(file) ? [{ position, offset: null, detail }] : [];
  },
};
