/* What the metadata of a serving cluster means for its stopped nodes, and how it changes during a diagnosis. */
import type { ListedSegment } from '../../control-plane/listed-segment.js';
import { isSameSegment, type Snapshot } from '../../control-plane/snapshot.js';
import { canSeal } from '../common/failover.js';
import type { KnownState } from '../metadata/authorize.js';
import { differingSegments } from '../metadata/hidden-findings.js';
import type { ServingPeers } from './situation.js';
import type { Obstacle } from './verdicts.js';
import { futureNames } from '../metadata/future-names.js';

/** Whether the supplied metadata differs from the Raft state of the running nodes. */
export function isSuperseded(state: KnownState): boolean {
  const { snapshot, own } = state;
  if (!snapshot || own.kind === 'absent') return false;
  return (
    differingSegments(state, [], 'all').length > 0 ||
    snapshot.segments.some(({ name }) => !own.snapshot.byName.has(name))
  );
}

/** The segments that were opened or changed. A deletion counts only if the name can be used again. */
export function changedSegments(before: Snapshot, after: Snapshot): string[] {
  const isFuture = futureNames(after);
  const hasChanged = (entry: ListedSegment): boolean => {
    const earlier = before.byName.get(entry.name);
    return !earlier || !isSameSegment(earlier, entry) || earlier.openedAt !== entry.openedAt;
  };
  return [
    ...after.segments.filter(hasChanged),
    ...before.segments.filter(({ name }) => isFuture(name)),
  ].map(({ name }) => name);
}

/**
 * Finds the failovers that have not finished. Only the metadata shows them, because the copies can be identical.
 *
 * @param first the metadata at the start of the diagnosis.
 */
export function pendingFailovers(
  first: Snapshot,
  latest: Snapshot,
  peers: ServingPeers,
): Obstacle[] {
  return latest.segments.flatMap(({ name, state, primary, replicaSet, uncertain }): Obstacle[] => {
    const running = replicaSet.filter((node) => peers.running.includes(node));
    const stopped = replicaSet.filter((node) => peers.stopped.includes(node));
    if (state === 'active') {
      const isPending = stopped.includes(primary) && canSeal(running.length, replicaSet.length);
      return isPending ? [{ node: primary, cause: 'failover', segment: name }] : [];
    }
    // A start can still cancel a failover whose seal is not committed.
    const earlier = first.byName.get(name);
    const mayBeFailover =
      earlier?.state === 'active' ? !peers.running.includes(earlier.primary) : earlier?.uncertain;
    return uncertain && mayBeFailover
      ? stopped.map((node) => ({ node, cause: 'changing', segment: name }))
      : [];
  });
}
