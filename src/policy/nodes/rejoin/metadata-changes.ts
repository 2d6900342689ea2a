/* What the metadata of a serving cluster means for its stopped nodes, and how it changes during a diagnosis. */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import type { ComparedFacts } from '../../segment/assess/copy-state.js';
import { canSeal } from '../../common/failover.js';
import type { KnownState } from '../../metadata/authorize.js';
import { differingSegments } from '../../metadata/hidden-findings.js';
import type { ServingPeers } from './situation.js';
import type { Obstacle } from './verdicts.js';
import { futureNames } from '../../metadata/future-names.js';
import { stoppedHolders } from './judge-segment.js';
import {
  isRoutineRoll,
  readCopiesOf,
  readingStandings,
  type MetadataHistory,
} from './reading-standing.js';

/** Whether the supplied metadata differs from the Raft state of the running nodes. */
export function isSuperseded(state: KnownState): boolean {
  const { snapshot, own } = state;
  if (!snapshot || own.kind === 'absent') return false;
  return (
    differingSegments(state, [], 'all').length > 0 ||
    snapshot.segments.some(({ name }) => !own.snapshot.byName.has(name))
  );
}

export interface ServingReadings extends ServingPeers {
  readonly unhealthy: readonly ComparedFacts[];
  /** By healthy active segment, the end of its copies. */
  readonly ends: ReadonlyMap<string, bigint | null>;
}

export interface MetadataChanges {
  /** The unhealthy segments that have expired, and of which no stopped node has a copy. */
  readonly gone: readonly string[];
  /** See `isRoutineRoll`. */
  readonly rolled: readonly string[];
  /** The segments of the stopped nodes that must be read again. */
  readonly outdated: readonly string[];
}

/** What the latest metadata means for the readings of a serving cluster. */
export function metadataChanges(
  history: MetadataHistory,
  { unhealthy, ends, running, stopped }: ServingReadings,
): MetadataChanges {
  const { snapshot } = history.latest;
  const standingOf = readingStandings(history);
  const isFuture = futureNames(snapshot);
  const bySegment = new Map(unhealthy.map((facts) => [facts.segment, facts]));
  const changeOf = (segment: string): keyof MetadataChanges | 'none' => {
    const standing = standingOf(segment);
    if (standing === 'current') return 'none';
    const [facts, entry] = [bySegment.get(segment), history.before.byName.get(segment)];
    const replicas = entry?.replicaSet ?? [];
    const isHeld = facts
      ? stoppedHolders(facts, running).length > 0
      : replicas.some((node) => stopped.includes(node));
    if (!isHeld) return facts && standing === 'expired' ? 'gone' : 'none';
    // A leftover matters only if its name can be used again.
    if (standing !== 'changed') return entry && isFuture(segment) ? 'outdated' : 'none';
    const copies = facts
      ? readCopiesOf(facts)
      : replicas.map((node) => ({ node, end: ends.get(segment) ?? null, isFenced: false }));
    return isRoutineRoll({ entry, copies }, snapshot.byName.get(segment), running)
      ? 'rolled'
      : 'outdated';
  };
  const names = new Set([...history.before.byName.keys(), ...bySegment.keys()]);
  const {
    gone = [],
    rolled = [],
    outdated = [],
  } = Object.fromEntries(Map.groupBy([...names], changeOf));
  return { gone, rolled, outdated };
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
