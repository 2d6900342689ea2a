import type { Standing } from '../../overruns/copy-at-seal.js';

/**
 * The action that a copy needs, most severe first:
 *
 * - `finish`: resume an interrupted change
 * - `keep`: back up the copy, which cannot be repaired and may have records that no other copy has
 * - `decide`: choose between divergent replicas
 * - `retake`: refresh the metadata, because the copies agree with each other but not with it
 * - `look`: inspect the copy, which was not supplied or could not be read
 * - `repair`: restore the missing records, which are all intact elsewhere
 * - `settle`: truncate the overrun
 * - `seal`: have the control plane seal the segment
 * - `backfill`: start the node, which then fetches the sealed segment from another node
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
 * The action that a copy needs, based only on its comparison with the seal.
 *
 * @param isReached whether a single copy has all records. If not, the copies combined still may.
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
