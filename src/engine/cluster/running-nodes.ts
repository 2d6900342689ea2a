import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { observeNode, type Activity } from '../../disk/in-use.js';
import { serviceOf, type Activities, type Service } from '../../policy/rejoin/serving-peers.js';
import { orProblem } from '../runtime/problem.js';
import type { ClusterState } from './cluster-state.js';
import type { NodeRoot } from './nodes.js';

export function activityOn(disk: Disk, volume: NodeRoot): Activity {
  const observe = () => (pathExists(disk, volume.root) ? observeNode(disk, volume) : 'stopped');
  // An unreadable volume is reported when its copies are read, and every write repeats this check.
  return orProblem(volume.root, [], observe) ?? 'unknown';
}

export function observeNodes(disk: Disk, nodes: readonly NodeRoot[]): Activities {
  return new Map(nodes.map((volume) => [volume.node, activityOn(disk, volume)]));
}

export function serviceIn(
  { own, separate, raft }: Omit<ClusterState, 'snapshot'>,
  activities: Activities,
): Service {
  return serviceOf(activities, own, (separate ?? raft)?.groups ?? []);
}
