/*
 * Reads the Raft state where the nodes are on separate hosts. Each host replays its own members and
 * reports only the resulting topics, and the indexes and terms of its logs.
 */
import { MemberLog, type LogSummary } from '../../control-plane/raft/member-log.js';
import type { RaftFault, RaftNode } from '../../control-plane/raft/node-state.js';
import type { ReplayResult } from '../../control-plane/raft/replay.js';
import type { Disk } from '../../disk/disk.js';
import { combineMembers, type RaftState } from './combine-members.js';
import { isIntact, type Member } from './member-directory.js';
import type { NodeReading } from './node-directory.js';
import { replayGroups } from './replay-members.js';

interface MemberReport extends Omit<Member, 'log' | 'snapshotPath'> {
  readonly log: LogSummary;
  /** `null` if the member has a fault. */
  readonly replay: ReplayResult | null;
}

/** The contents of one `ra/<node>` directory, as plain data. */
export interface NodeRaft extends Omit<NodeReading, 'members'> {
  readonly members: readonly MemberReport[];
}

export function reportRaftNode(disk: Disk, reading: NodeReading): NodeRaft {
  const replays = replayGroups(
    disk,
    reading.members.map((member) => [member]),
  );
  const members = reading.members.map((member) => ({
    ...member,
    log: member.log.summary(),
    replay: replays.get(member) ?? null,
  }));
  return { ...reading, members };
}

/** @param reports with the prefix that identifies the host in paths, such as `NODE:`. */
export function combineRaftReports(reports: readonly (readonly [string, NodeRaft])[]): RaftState {
  const replays = new Map<Member, ReplayResult | null>();
  const readings = reports.map(([prefix, report]): NodeReading => {
    const members = report.members.map(({ replay, ...fields }) => {
      const [log, faults] = [MemberLog.from(fields.log), located(prefix, fields.faults)];
      const member = { ...withPrefix(prefix, fields), log, faults, snapshotPath: null };
      replays.set(member, replay);
      return member;
    });
    const state = locatedNode(prefix, report.state);
    return { state, members, faults: located(prefix, report.faults) };
  });
  return combineMembers(readings, (groups) =>
    groups.flatMap((members) => {
      const member = members.find(isIntact);
      const replay = member && replays.get(member);
      return replay ? [[member, replay] as const] : [];
    }),
  );
}

function locatedNode(prefix: string, node: RaftNode): RaftNode {
  const prefixed = (paths: readonly string[]): string[] => paths.map((path) => prefix + path);
  return {
    ...withPrefix(prefix, node),
    members: node.members.map((member) => withPrefix(prefix, member)),
    faults: located(prefix, node.faults),
    absentMembers: node.absentMembers.map((member) => withPrefix(prefix, member)),
    strayFiles: prefixed(node.strayFiles),
    copies: prefixed(node.copies),
    otherNames: prefixed(node.otherNames),
  };
}

function withPrefix<T extends { readonly directory: string }>(prefix: string, item: T): T {
  return { ...item, directory: prefix + item.directory };
}

function located(prefix: string, faults: readonly RaftFault[]): RaftFault[] {
  return faults.map((fault) => ({
    ...fault,
    path: prefix + fault.path,
    message: prefix + fault.message,
  }));
}
