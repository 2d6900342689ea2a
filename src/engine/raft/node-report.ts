/*
 * Reads the Raft state where the nodes are on separate hosts. Each host replays its own members and
 * reports only the resulting topics, and the indexes and terms of its logs.
 */
import { MemberLog, type LogSummary } from '../../control-plane/raft/member-log.js';
import type { ReplayResult } from '../../control-plane/raft/replay.js';
import type { Disk } from '../../disk/disk.js';
import { combineMembers, isIntact, type RaftMetadata } from './combine-members.js';
import { orFault, readMembers, type Member, type RaftFault } from './node-directory.js';
import { replayGroups } from './read-raft.js';

export interface MemberReport extends Omit<Member, 'log' | 'snapshotPath'> {
  readonly log: LogSummary;
  /** `null` if the member has a fault. */
  readonly replay: ReplayResult | null;
}

/** The contents of one `ra/<node>` directory, as plain data. */
export interface NodeRaft {
  readonly directory: string;
  readonly members: readonly MemberReport[];
  readonly faults: readonly RaftFault[];
}

export function reportRaftNode(disk: Disk, directory: string): NodeRaft {
  const faults: RaftFault[] = [];
  const members = orFault(directory, faults, () => readMembers(disk, directory, faults)) ?? [];
  const replays = replayGroups(
    disk,
    members.map((member) => [member]),
  );
  const reports = members.map((member) => ({
    ...member,
    log: member.log.summary(),
    replay: replays.get(member) ?? null,
  }));
  return { directory, members: reports, faults };
}

/** @param reports with the prefix that identifies the host in paths, such as `NODE:`. */
export function combineRaftReports(
  reports: readonly (readonly [string, NodeRaft])[],
): RaftMetadata {
  const replays = new Map<Member, ReplayResult | null>();
  const nodeFaults = reports.flatMap(([prefix, report]) => {
    // The members of a node share the faults of its WAL, which must be listed only once.
    const faults = new Map<string, RaftFault>();
    const located = ({ path, message }: RaftFault): RaftFault => {
      const fault = faults.get(message) ?? { path: prefix + path, message: prefix + message };
      faults.set(message, fault);
      return fault;
    };
    for (const { replay, ...member } of report.members) {
      const [directory, log] = [prefix + member.directory, MemberLog.from(member.log)];
      const own = { directory, log, snapshotPath: null, faults: member.faults.map(located) };
      replays.set({ ...member, ...own }, replay);
    }
    return report.faults.map(located);
  });
  return combineMembers([...replays.keys()], nodeFaults, (groups) =>
    groups.flatMap((members) => {
      const member = members.find(isIntact);
      const replay = member && replays.get(member);
      return replay ? [[member, replay] as const] : [];
    }),
  );
}
