import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { observeNode, type Activity } from '../../disk/in-use.js';
import type { Activities, SituationFacts } from '../../policy/nodes/rejoin/situation.js';
import { orProblem } from '../runtime/problem.js';
import type { ClusterState } from './cluster-state.js';
import type { NodeRoot } from './nodes.js';
import type { NodeVolume } from '../../policy/nodes/start/assess-volumes.js';
import { nodesBehind } from '../../policy/nodes/start/raft-groups.js';

export function activityOn(disk: Disk, volume: NodeRoot): Activity {
  const observe = () => (pathExists(disk, volume.root) ? observeNode(disk, volume) : 'stopped');
  // An unreadable volume is reported when its copies are read, and every write repeats this check.
  return orProblem(volume.root, [], observe) ?? 'unknown';
}

export function observeNodes(disk: Disk, nodes: readonly NodeRoot[]): Activities {
  return new Map(nodes.map((volume) => [volume.node, activityOn(disk, volume)]));
}

/** The facts for `situationOf`, before any option applies. */
export function situationFacts(
  { own, separate, raft }: Omit<ClusterState, 'snapshot'>,
  activities: Activities,
  volumes: readonly NodeVolume[] = [],
): SituationFacts {
  const snapshot = own.kind === 'absent' ? null : own.snapshot;
  const hasUnknownRules = snapshot?.segments.some(({ uncertain }) => uncertain === 'unknown_rules');
  return {
    activities,
    writers: [],
    behind: [],
    activeSets: [],
    withLocalWal: volumes.flatMap(({ node, hasLocalWal }) => (hasLocalWal ? node : [])),
    unprivileged: volumes.flatMap(({ node, lacksPrivileges }) => (lacksPrivileges ? node : [])),
    replicas: [...(snapshot?.nodes ?? [])],
    groups: (separate ?? raft)?.groups.map(({ voters }) => voters) ?? [],
    evidence: hasUnknownRules ? 'unknown_rules' : own.kind,
    hasFailedHost: false,
    assumesRunning: false,
    without: [],
  };
}

/** Applies `nodesBehind` to the nodes' own Raft state. Without `later`, the result needs a reread to confirm it. */
export function behindIn(earlier: ClusterState, later = earlier): string[] {
  const ownNodes = ({ own, separate, raft }: ClusterState) =>
    own.kind === 'absent' ? [] : ((separate ?? raft)?.nodes ?? []);
  return nodesBehind(ownNodes(earlier), ownNodes(later));
}

export function activeSetsIn({ own }: ClusterState): SituationFacts['activeSets'] {
  const segments = own.kind === 'absent' ? [] : own.snapshot.segments;
  return segments.filter(({ state }) => state === 'active').map(({ replicaSet }) => replicaSet);
}
