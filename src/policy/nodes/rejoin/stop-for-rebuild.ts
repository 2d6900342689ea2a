/* Decides whether the running nodes should stop although no node may start. Only a plan can lift that ban. */
import type { Situation } from './situation.js';
import type { StartDecision } from '../start/decide-start.js';
import type { RaftNode } from '../../../control-plane/raft/node-state.js';

/** Without a final period. */
export const STOP_FOR_REBUILD =
  'The Raft files of each running node are intact, so the stop loses nothing. A rebuild needs every node stopped';

/**
 * A node whose Raft files are lost or damaged may have the only intact state in memory, so it keeps running. So does a
 * majority that serves, unless its own directories have the conflict.
 *
 * Example: n2 and n3 have lost `ra/`, and their failed starts have replaced the users on n1. The old member is still on
 * the disk of n1, where a rebuild finds it.
 */
export function mustStopForRebuild(
  { order }: Pick<StartDecision, 'order'>,
  situation: Situation,
  directories: readonly RaftNode[],
): boolean {
  const { running } = situation;
  if (order.kind !== 'forbidden' || running.length === 0) return false;

  const intact = directories.filter(hasIntactFiles).map(({ node }) => node);
  if (!running.every((node) => intact.includes(node))) return false;

  // A plan needs every volume, and nodes that were not seen may form a majority.
  if (situation.kind === 'unread' || situation.kind === 'unobserved') return false;
  if ('reason' in situation && situation.reason === 'no_majority') return true;

  const { conflicts } = order;
  return conflicts.length > 0 && conflicts.every(({ node }) => running.includes(node));
}

/** Ignores how the members compare with those of other nodes. */
function hasIntactFiles({ isReadable, members, absentMembers, faults }: RaftNode): boolean {
  return isReadable && members.length > 0 && absentMembers.length + faults.length === 0;
}
