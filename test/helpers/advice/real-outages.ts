/* The stopped clusters of `fixtures/golden-ordinary`. */
import { join } from 'node:path';
import { archivesIn, unpackArchive } from '../disk/packed-volumes.js';
import { fixturePath } from '../raft/real-volumes.js';
import { select } from '../selection.js';

const ROOT = fixturePath('golden-ordinary');

export const ALL_OUTAGES = archivesIn(ROOT, '');

/** One outage of each kind. Unless stated, one of three nodes failed before the others stopped. */
const KINDS = {
  '100-0': 'five nodes, with an overrun',
  '104-0': 'four nodes, with an overrun on an active primary',
  '108-1': 'overruns, short sealed copies and lagging active copies',
  '110-0': 'only short sealed copies',
  '200-0': 'a single node',
  '202-2': 'four nodes, with only lagging active copies',
  '300-2': 'four intact nodes, and an old snapshot that lists expired segments',
  '306-2': 'a lagging active copy, although no node failed',
};

/**
 * One outage of each kind, or all of them in a full run.
 *
 * @param others further outages, in which the calling test reaches other branches of `src`.
 */
export function realOutages(...others: readonly string[]): string[] {
  return select(ALL_OUTAGES, (name) => name in KINDS || others.includes(name));
}

export const SALVAGE_OUTAGES = archivesIn(ROOT, 'salvage');

export function unpackOutage(name: string, cwd: string, hasRaft: boolean): void {
  unpackArchive(join(ROOT, name), cwd, (member) => hasRaft || !member.includes('/ra/'));
}
