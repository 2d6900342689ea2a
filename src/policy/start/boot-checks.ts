/* The checks that a booting node makes of its Raft registrations, as far as the files decide them. */
import { join } from 'node:path';
import { faultAt, type RaftNode } from '../../control-plane/raft/node-state.js';
import { RING_GROUP, storesTopics } from '../../format/raft/groups.js';
import type { NodeFault } from './raft-groups.js';

/** What the log directories tell a booting node. */
export interface LogFacts {
  /** The name in `malachi.cluster`. Only releases that write this marker check the ring. */
  readonly clusterName: string | null;
  readonly hasSegments: boolean;
}

/** One node's marker shows the release of all, and a repair can bring segments to any node. */
export function combineLogFacts(nodes: readonly LogFacts[]): LogFacts {
  return {
    clusterName: nodes.find(({ clusterName }) => clusterName !== null)?.clusterName ?? null,
    hasSegments: nodes.some(({ hasSegments }) => hasSegments),
  };
}

function registeredGroups({ members, absentMembers }: RaftNode): string[] {
  const registered = members.filter(({ isRegistered }) => isRegistered);
  return [...registered, ...absentMembers].map(({ group }) => group);
}

/**
 * Finds why nodes with undamaged Raft files would exit, or would come up without any metadata.
 *
 * @param starting the directories of the nodes that would start first.
 * @param all every directory that was read.
 */
export function bootRefusals(
  starting: readonly RaftNode[],
  all: readonly RaftNode[],
  { clusterName, hasSegments }: LogFacts,
): NodeFault[] {
  if (!hasSegments) return [];
  const rings = all.flatMap(({ members }) => members).filter(({ group }) => group === RING_GROUP);
  const isSharded = rings.some(({ log }) => log.hasCommands);
  // A vnode need not have a member on every node.
  const mayBeElsewhere = isSharded && rings.some(({ voters }) => voters.length > all.length);
  const hasMetadata = mayBeElsewhere || all.flatMap(registeredGroups).some(storesTopics);
  return starting.flatMap((home) => {
    const reason = hasMetadata
      ? clusterName && currentReleaseRefusal(home, clusterName, rings.length > 0 ? isSharded : null)
      : 'the file lists no metadata group, although the log directories have segments';
    return reason
      ? { node: home.node, ...faultAt(join(home.directory, 'names.dets'), reason) }
      : [];
  });
}

/** @param isSharded `null` if no log of the ring was read, as in a partial copy. */
function currentReleaseRefusal(
  home: RaftNode,
  clusterName: string,
  isSharded: boolean | null,
): string | null {
  const groups = registeredGroups(home);
  if (!groups.includes(RING_GROUP))
    return 'the file lists no ring group, so the node exits with 78';
  if (isSharded === true && groups.includes(clusterName))
    return `the ring is sharded, but the file lists the unsharded group ${clusterName}, so the node exits with 78`;
  if (isSharded === false && !groups.includes(clusterName))
    return `the ring is not sharded, but the file does not list the group ${clusterName} that malachi.cluster names, so the node exits with 78`;
  const isAlone = ({ voters }: RaftNode['members'][number]): boolean => voters.length === 1;
  const members = home.members.filter(({ isRegistered }) => isRegistered);
  const ring = members.find(({ group }) => group === RING_GROUP);
  return ring && isAlone(ring) && !members.every(isAlone)
    ? 'the ring has no other member, but other groups do. A node with such a ring refuses its peers'
    : null;
}
