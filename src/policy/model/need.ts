import type { Standing } from '../seal/seal-standing.js';

/**
 * What a copy needs, the gravest first:
 *
 * - `finish`: the toolkit was cut short while it changed it
 * - `keep`: no copy can fill it, and it may hold what no other does
 * - `decide`: copies hold different records at one offset, and somebody has to say which are right
 * - `retake`: all copies hold the same records, and not those that the metadata tells: that is to be taken anew
 * - `look`: it was not given, or could not be read
 * - `repair`: every record that it lacks is whole somewhere
 * - `settle`: it has more than the recorded end
 * - `seal`: the control plane has to seal its segment
 * - `backfill`: of a sealed segment, its node fetches it from another one when it starts
 * - `nothing`
 */
export const NEEDS = [
  'finish',
  'keep',
  'decide',
  'retake',
  'look',
  'repair',
  'settle',
  'seal',
  'backfill',
  'nothing',
] as const;
export type Need = (typeof NEEDS)[number];

/**
 * What a copy of a sealed segment needs, by how it stands to the seal alone.
 *
 * @param isReached whether some copy holds all the records; where none does, they may still do so together.
 */
export function needAtSeal(standing: Standing, isReached: boolean): Need {
  switch (standing) {
    case 'good':
      return 'nothing';
    case 'good_after_settle':
      return 'settle';
    case 'short':
    case 'missing':
    case 'damaged':
      return isReached ? 'repair' : 'keep';
    case 'unknown':
      return 'look';
  }
}
