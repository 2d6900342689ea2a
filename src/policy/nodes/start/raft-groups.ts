/* Compares the members of each Raft group across nodes. */
import { basename, join } from 'node:path';
import { count } from '../../../basics/counting.js';
import { compareLogs } from '../../../control-plane/raft/commitment.js';
import { MemberLog } from '../../../control-plane/raft/member-log.js';
import {
  faultAt,
  type MemberState,
  type RaftFault,
  type RaftNode,
} from '../../../control-plane/raft/node-state.js';
import { METADATA_MACHINE } from '../../../format/raft/config.js';
import { USERS_GROUP, storesTopics } from '../../../format/raft/groups.js';
import { minorityOf } from '../../common/minority.js';
import { overlapsEveryMajority } from '../../../basics/majority.js';

export interface NodeFault extends RaftFault {
  readonly node: string;
}

/** A member directory that stores commands which the group's other directories lack. */
export interface RaftConflict extends NodeFault {
  /** `replaced`: the node no longer uses the directory. `unrelated`: its peers have another log. */
  readonly kind: 'replaced' | 'unrelated';
  readonly group: string;
  /** The number of segments that a replaced member is known to list. */
  readonly segments: number;
}

export interface GroupState {
  readonly name: string;
  readonly voters: readonly string[];
  /** For each member that stores what it has applied: the voters that lack its last applied entry. */
  readonly lacking: readonly { readonly member: NodeFault; readonly nodes: readonly string[] }[];
}

export interface GroupComparison {
  readonly groups: readonly GroupState[];
  /** The faults that only a comparison reveals. */
  readonly faults: readonly NodeFault[];
  readonly conflicts: readonly RaftConflict[];
  /** Groups whose directories were left out when the Raft directories were copied. */
  readonly omittedGroups: readonly string[];
  /** Groups without topics or commands that some nodes have yet to form, as during an upgrade. */
  readonly newGroups: readonly string[];
}

interface Peer extends Omit<MemberState, 'log'> {
  readonly log: MemberLog;
  readonly home: RaftNode;
}

function membersOn(nodes: readonly RaftNode[]): Peer[] {
  return nodes.flatMap((home) =>
    home.members.map((member) => ({ ...member, log: MemberLog.from(member.log), home })),
  );
}

export function compareGroups(nodes: readonly RaftNode[]): GroupComparison {
  const peers = membersOn(nodes);
  const { faults, omittedGroups } = checkAbsentMembers(nodes);
  const groups: GroupState[] = [];
  const conflicts: RaftConflict[] = [];
  const newGroups: string[] = [];
  for (const [name, members] of Map.groupBy(peers, ({ group }) => group)) {
    const registered = members.filter(({ isRegistered }) => isRegistered);
    const misconfigured = configFaults(registered);
    const trusted = registered.filter((one) => !misconfigured.has(one));
    const { voters } = newest(trusted.length > 0 ? trusted : members);
    const isSilent = ({ node, faults: own }: RaftNode): boolean =>
      own.length === 0 && !faults.some((fault) => fault.node === node);
    const withoutMember = nodes
      .filter((home) => voters.includes(home.node) && home.members.length > 0 && isSilent(home))
      .filter((home) => !registered.some((member) => member.home === home));
    faults.push(...misconfigured.values());
    if (isNewGroup(name, members, withoutMember)) {
      newGroups.push(name);
      continue;
    }
    faults.push(
      ...withoutMember.map(({ node, directory }) => ({
        node,
        ...faultAt(join(directory, 'names.dets'), `the file lists no member of ${name}`),
      })),
    );
    const unrelated = unrelatedLogs(registered);
    conflicts.push(...replacedMembers(members, registered), ...unrelated.conflicts);
    faults.push(...unrelated.faults);
    groups.push({ name, voters, lacking: lackingVoters(registered) });
  }
  return { groups, faults, conflicts, omittedGroups, newGroups };
}

/** Forming such a group again replaces only empty members, so it needs no start order. */
function isNewGroup(
  name: string,
  members: readonly Peer[],
  withoutMember: readonly RaftNode[],
): boolean {
  return (
    withoutMember.length > 0 &&
    !storesTopics(name) &&
    members.every(({ log, home }) => !log.hasCommands && !withoutMember.includes(home))
  );
}

/**
 * A registered member without a directory is a fault. The exception is a copy that was made to share
 * the metadata without the passwords: it omits the users and every other group without topics.
 */
function checkAbsentMembers(nodes: readonly RaftNode[]) {
  const absentOn = ({ absentMembers }: RaftNode): string[] =>
    absentMembers.map(({ group }) => group).sort();
  const members = nodes.flatMap((node) => node.members);
  const isPartialCopy =
    members.length > 0 &&
    members.every(({ machine }) => machine === METADATA_MACHINE) &&
    nodes.some((node) => absentOn(node).includes(USERS_GROUP));
  const comparable = nodes.filter((node) => node.members.length > 0 && node.faults.length === 0);
  const outliers = minorityOf(new Map(comparable.map((node) => [node, absentOn(node).join()])));
  const isOmitted = (group: string, node: RaftNode): boolean =>
    isPartialCopy && !storesTopics(group) && !outliers.includes(node);
  const faults: NodeFault[] = [];
  const omitted = new Set<string>();
  for (const home of nodes) {
    for (const { group, directory } of home.absentMembers) {
      const reason = `names.dets lists this member of ${group}, but it is missing`;
      if (isOmitted(group, home)) omitted.add(group);
      else faults.push({ node: home.node, ...faultAt(directory, reason) });
    }
  }
  return { faults, omittedGroups: [...omitted].sort() };
}

function newest(members: readonly Peer[]): Peer {
  return members.reduce((a, b) => (compareLogs(a, b) > 0 ? b : a));
}

function faultOf({ home, directory }: Peer, reason: string, file = ''): NodeFault {
  return { node: home.node, ...faultAt(join(directory, file), reason) };
}

/** A configuration has no checksum, so it is verified by comparison with the peers. */
function configFaults(members: readonly Peer[]): Map<Peer, NodeFault> {
  const differing = (trait: (member: Peer) => string): Peer[] =>
    minorityOf(new Map(members.map((member) => [member, trait(member)])));
  // A member that joined later has different `initial_members` from the original members.
  const isStatic = members.every(({ hasChangedVoters }) => !hasChangedVoters);
  const reasons: [readonly Peer[], string][] = [
    [differing(({ machine }) => machine), "machine differs from the other members'"],
    [
      isStatic ? differing(({ voters }) => [...voters].sort().join()) : [],
      "initial_members differs from the other members'",
    ],
    [
      isStatic ? members.filter(({ node, voters }) => !voters.includes(node)) : [],
      'initial_members lacks the member itself',
    ],
    [
      members.filter((member) => neverVotes(member, members)),
      'the member waits for a promotion that the log gives to no member of its uid, so it never votes',
    ],
    [members.filter(({ node, home }) => node !== home.node), 'the member belongs to another node'],
  ];
  return new Map(
    reasons.flatMap(([faulty, reason]) =>
      faulty.map((member) => [member, faultOf(member, reason, 'config')] as const),
    ),
  );
}

/**
 * An admitted member votes only once the log promotes its own uid. Example: n1 has a `config` that was copied from the
 * admitted n2. Its peers count it as a voter, so they never promote it. A member that is still catching up lacks its
 * admission too, so only a peer with at least the same entries can show that there is none.
 */
function neverVotes(member: Peer, members: readonly Peer[]): boolean {
  const { isAdmitted, log, node, directory } = member;
  if (!isAdmitted || log.lastIndex === 0 || log.base > 0) return false;
  if (members.some(({ admittedUids }) => admittedUids?.includes(basename(directory)))) return false;
  return members.some(
    (peer) =>
      peer !== member &&
      compareLogs(peer, member) <= 0 &&
      peer.log.base === 0 &&
      peer.voters.includes(node),
  );
}

/** An uncommitted first entry can be overwritten, so it only counts once it was applied. */
function areUnrelated(a: Peer, b: Peer): boolean {
  const startsDiffer = a.applied > 0 && b.applied > 0 && a.log.startsLike(b.log) === false;
  return startsDiffer || a.log.isUnrelatedTo(b.log);
}

/** A log without commands can be dropped. Only the operator can choose between the others. */
function unrelatedLogs(members: readonly Peer[]) {
  const faults: NodeFault[] = [];
  const conflicts: RaftConflict[] = [];
  for (const member of members) {
    const rivals = members.filter((other) => areUnrelated(member, other));
    const stronger = rivals.filter(({ log }) => log.hasCommands);
    const isOutvoted =
      !member.log.hasCommands && overlapsEveryMajority(rivals.length, members.length);
    if (stronger.length === 0 && !isOutvoted) continue;
    const nodes = rivals.map(({ home }) => home.node).join(' and ');
    const fault = faultOf(member, `this log of ${member.group} is unrelated to that on ${nodes}`);
    if (member.log.hasCommands)
      conflicts.push({ ...fault, kind: 'unrelated', group: member.group, segments: 0 });
    else faults.push(fault);
  }
  return { faults, conflicts };
}

/** Recreating a group leaves the peers' old member directories on disk, unused. */
function replacedMembers(members: readonly Peer[], registered: readonly Peer[]): RaftConflict[] {
  const survivesIn = (old: Peer, { log }: Peer): boolean =>
    log.lastIndex >= old.applied &&
    (old.log.startsLike(log) ?? (log.base > 0 && !old.log.isUnrelatedTo(log)));
  return members.flatMap((old) => {
    const successor = registered.find(({ home }) => home === old.home);
    if (!successor || old.isRegistered || !old.log.hasCommands) return [];
    if (registered.some((current) => survivesIn(old, current))) return [];
    const { group, unusedSegments, log } = old;
    const contents = unusedSegments
      ? `lists ${count(unusedSegments, 'segment')}`
      : `has ${count(log.lastIndex, 'entry', 'entries')}`;
    const reason = `this member of ${group} ${contents}, but was replaced by ${basename(successor.directory)}`;
    return { ...faultOf(old, reason), kind: 'replaced', group, segments: Number(unusedSegments) };
  });
}

/**
 * Lists the voters that, in the `later` reading, still lack an entry that a peer had applied in the `earlier` one.
 *
 * One reading proves nothing on a busy cluster, however often it is repeated. Example: n1 is read at entry 10 and n3
 * at entry 12. On the reread, n1 is at 14 and n3 at 16. n1 trails both times, but has entry 12, so it keeps up.
 */
export function nodesBehind(earlier: readonly RaftNode[], later: readonly RaftNode[]): string[] {
  // A damaged log can look short, and is a finding of its own.
  const isComparable = ({ isRegistered, home }: Peer): boolean =>
    isRegistered && home.faults.length === 0;
  const groupsOn = (nodes: readonly RaftNode[]) =>
    Map.groupBy(membersOn(nodes).filter(isComparable), ({ group }) => group);
  const earlierGroups = groupsOn(earlier);
  const behind = [...groupsOn(later)].flatMap(([name, members]) => {
    const { voters } = newest(members);
    return lackingVoters(earlierGroups.get(name) ?? [], members)
      .flatMap(({ nodes }) => nodes)
      .filter((node) => voters.includes(node));
  });
  return [...new Set(behind)].sort();
}

/** Looks in `others` for the last entry that each of `members` has applied. */
function lackingVoters(members: readonly Peer[], others = members): GroupState['lacking'] {
  return members.flatMap((member) => {
    const { applied, log, group } = member;
    if (applied > log.lastIndex) return [];
    const nodes = others
      .filter((other) => other.log.base < applied && !areUnrelated(member, other))
      .filter((other) => other.log.termAt(applied) !== log.termAt(applied))
      .map(({ home }) => home.node);
    const reason = `entry ${applied} of ${group} was applied here, but is missing on ${nodes.join(' and ')}`;
    return nodes.length > 0 ? { member: faultOf(member, reason), nodes } : [];
  });
}
