import { describeCorruption, describePreservedTail, damageFlaws } from './corruption.js';
import type { FileFinding } from '../finding.js';

export const rot: FileFinding = {
  term: 'rot',
  aliases: ['bit rot'],
  summary: 'a corrupt record, possibly followed by intact records',
  what: 'Bytes changed after they were written: a checksum or a frame header is invalid. Earlier records are intact, and later records often are.',
  node: 'On restart, the node preserves the file, serves only the records before the corruption, and refuses appends (damaged_tail).',
  next:
    'Run "malachi repair --node NAME=LOG_DIR --node NAME=LOG_DIR --metadata FILE". This works even if every replica ' +
    'is corrupt at a different position. If there is no other copy, export the intact records with "malachi salvage" (see salvage).',
  holds: ({ classification }) => classification === 'rot',
  describe: (file) => [...describeCorruption(file), describePreservedTail(file)],
  remedy: ({ settled }) => (settled ? null : 'repair'),
  spoilsFrames: true,
  // In a torn file, the first corrupt range is reported as the tear.
  flaws: (facts) => damageFlaws(facts).slice(rot.holds(facts.file) ? 0 : 1),
};
