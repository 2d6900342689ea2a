import type { NodeCopies } from '../../documents/inventory.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { fencesWithOutlook } from '../overruns/fence-outlook.js';
import type { CopyName } from '../overruns/orphaned-fence.js';
import { ownEntryOf, raftStanding, type OwnState } from './contradictions.js';

/**
 * The followers whose fences block writes to an active segment. Every failover fences the followers, so with
 * an older snapshot it looks like a blocked range. It has finished if the Raft state has its seal.
 */
export function blockingFollowers(
  snapshot: Snapshot,
  nodes: ReadonlyMap<string, NodeCopies>,
  own: OwnState,
): CopyName[] {
  return fencesWithOutlook(snapshot, nodes, 'blocked')
    .filter(({ segment }) => !hasEnded(segment, snapshot, own))
    .map(({ replica, segment }) => ({ replica, segment }));
}

function hasEnded(segment: string, snapshot: Snapshot, own: OwnState): boolean {
  const entry = snapshot.byName.get(segment);
  const recorded = ownEntryOf(segment, own);
  if (!recorded) return raftStanding(segment, entry, own) === 'superseded';
  // A minority may lag so far that its seal is that of an expired segment of this name.
  return (
    recorded.state === 'sealed' &&
    (own.kind === 'majority' || recorded.openedAt === entry?.openedAt)
  );
}
