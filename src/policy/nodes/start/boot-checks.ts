/*
 * The checks that a booting node makes of its Raft registrations, as far as the files decide them. The ring is the
 * Raft group that records whether the metadata is sharded. A vnode is the Raft group of one shard.
 */
import { join } from 'node:path';
import {
  faultAt,
  type MemberState,
  type RaftNode,
} from '../../../control-plane/raft/node-state.js';
import { RING_GROUP, isVnodeGroup, storesTopics } from '../../../format/raft/groups.js';
import type { NodeFault } from './raft-groups.js';

/** What the log directories tell a booting node. */
export interface LogFacts {
  /** The name in `malachi.cluster`. Only releases that write this marker check the ring. */
  readonly clusterName: string | null;
  readonly hasSegments: boolean;
}

/** `unknown`: no log of the ring was read, as in a partial copy. */
type Sharding = 'sharded' | 'unsharded' | 'unknown';

/** If one node has the marker, all run a release that writes it. Segments on any node count, because a repair can copy them. */
export function combineLogFacts(nodes: readonly LogFacts[]): LogFacts {
  return {
    clusterName: nodes.find(({ clusterName }) => clusterName !== null)?.clusterName ?? null,
    hasSegments: nodes.some(({ hasSegments }) => hasSegments),
  };
}

/** Returns the groups that names.dets registers, even if a member's directory is missing from the volume. */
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
  // Without segments, a node has nothing to compare its groups with, and nothing to delete.
  if (!hasSegments) return [];

  // Without a metadata group, a node of any release may delete every segment.
  if (!mayHaveMetadata(all)) {
    const reason = 'the file lists no metadata group, although the log directories have segments';
    return starting.map((home) => registrationFault(home, reason));
  }

  // A release that writes no `malachi.cluster` does not check the ring.
  if (!clusterName) return [];

  const sharding = shardingOf(all);
  const checked = starting.filter((home) => !isJoining(home, all));
  return checked.flatMap((home) => {
    const reason = currentReleaseRefusal(home, clusterName, sharding);
    return reason === null ? [] : registrationFault(home, reason);
  });
}

/** A new node is admitted to one group after another, and gets segments only once it has the ring and the metadata group. */
function isJoining({ node, members }: RaftNode, all: readonly RaftNode[]): boolean {
  const peers = all.flatMap((home) => home.members);
  const isOutside = ({ group }: MemberState): boolean =>
    (group === RING_GROUP || (storesTopics(group) && !isVnodeGroup(group))) &&
    peers.every((peer) => peer.group !== group || !peer.voters.includes(node));
  return members.some(({ hasChangedVoters }) => hasChangedVoters) && peers.some(isOutside);
}

function registrationFault({ node, directory }: RaftNode, reason: string): NodeFault {
  return { node, ...faultAt(join(directory, 'names.dets'), reason) };
}

/** Whether a metadata group is registered on a node that was read, or may be registered on another. */
function mayHaveMetadata(all: readonly RaftNode[]): boolean {
  if (all.flatMap(registeredGroups).some(storesTopics)) return true;

  // A vnode need not have a member on every node, so the nodes that were not read may have all the vnodes.
  const hasUnreadNodes = ringMembersOf(all).some(({ voters }) => voters.length > all.length);
  return hasUnreadNodes && shardingOf(all) === 'sharded';
}

/** The commands of the ring are not decoded. Any command, on any node, counts as sharding. */
function shardingOf(all: readonly RaftNode[]): Sharding {
  const ringMembers = ringMembersOf(all);
  if (ringMembers.length === 0) return 'unknown';
  return ringMembers.some(({ log }) => log.hasCommands) ? 'sharded' : 'unsharded';
}

function ringMembersOf(all: readonly RaftNode[]): MemberState[] {
  return all.flatMap(({ members }) => members).filter(({ group }) => group === RING_GROUP);
}

/** Why a release that writes `malachi.cluster` would exit or refuse its peers; `null` if the node passes its checks. */
function currentReleaseRefusal(
  home: RaftNode,
  clusterName: string,
  sharding: Sharding,
): string | null {
  const groups = registeredGroups(home);
  if (!groups.includes(RING_GROUP))
    return 'the file lists no ring group, so the node exits with 78';

  // The metadata group of an unsharded cluster has the name of the cluster.
  const hasUnshardedGroup = groups.includes(clusterName);
  if (sharding === 'sharded' && hasUnshardedGroup)
    return `the ring is sharded, but the file lists the unsharded group ${clusterName}, so the node exits with 78`;
  if (sharding === 'unsharded' && !hasUnshardedGroup)
    return `the ring is not sharded, but the file does not list the group ${clusterName} that malachi.cluster names, so the node exits with 78`;

  // In a cluster of one node, every group has one member. While it grows, the ring can be the last to admit a node.
  const isAlone = ({ voters }: MemberState): boolean => voters.length === 1;
  const beganAlone = (member: MemberState): boolean => isAlone(member) || member.hasChangedVoters;
  const members = home.members.filter(({ isRegistered }) => isRegistered);
  const ring = members.find(({ group }) => group === RING_GROUP);
  if (ring && isAlone(ring) && !members.every(beganAlone))
    return 'the ring has no other member, but other groups do. A node with such a ring refuses its peers';

  return null;
}
