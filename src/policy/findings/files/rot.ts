import { tellDamage, tellPreserved, damageFlaws } from './damage.js';
import type { FileFinding } from '../finding.js';

export const rot: FileFinding = {
  term: 'rot',
  summary: 'a record that is there and is wrong, with good ones perhaps behind it',
  what:
    'Bytes changed after they were written: a checksum does not hold, or no record starts where one ' +
    'should. The records before it are good, and those behind it often are.',
  node:
    'A restart keeps every byte, reads up to the damage, and refuses appends (damaged_tail). The records ' +
    'behind the damage are not read.',
  next:
    '"malachi repair --node NAME=LOG_ROOT --node NAME=LOG_ROOT --metadata FILE" mends the copy from what is ' +
    'whole in any of them, also where each is damaged at another place. Where there is no other copy, ' +
    '"malachi salvage" gets what is whole: see salvage for what to do with it.',
  holds: ({ classification }) => classification === 'rot',
  tell: (file) => [...tellDamage(file), tellPreserved(file)],
  remedy: ({ settled }) => (settled ? null : 'repair'),
  spoilsFrames: true,
  // Of a torn file the first damage alone is the tear.
  flaws: (facts) => damageFlaws(facts).slice(rot.holds(facts.file) ? 0 : 1),
};
