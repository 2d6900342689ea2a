/* What one node's Raft directory contains, as plain data. It includes no entries. */
import type { MemberConfig } from '../../format/raft/config.js';
import type { LogSummary } from './member-log.js';
import { newerDataText } from '../../format/newer-data.js';

/** A file that is corrupt, newer or unreadable. The message starts with the path. */
export interface RaftFault {
  readonly path: string;
  readonly message: string;
  /** Set if nothing is corrupt, but a newer server wrote the file, or a command in the log. */
  readonly newer?: 'file' | 'command';
}

export function faultAt(path: string, reason: string): RaftFault {
  return { path, message: `${path}: ${reason}` };
}

export function newerAt(
  path: string,
  finding: string,
  newer: 'file' | 'command' = 'file',
): RaftFault {
  return { ...faultAt(path, newerDataText(finding)), newer };
}

export const isNewer = ({ newer }: RaftFault): boolean => newer !== undefined;

export const LOG_ENDS = ['end', 'gap', 'corrupt_wal', 'lost_wal'] as const;

/** A member directory with a usable configuration. `voters` reflects the membership changes. */
export interface MemberState extends MemberConfig {
  readonly directory: string;
  /** names.dets lists the directory, so `ra` resumes this member. */
  readonly isRegistered: boolean;
  /** Whether `voters` was read from the log or a snapshot instead of the `config` file. */
  readonly hasChangedVoters: boolean;
  /** Only if its `config` says that the peers admitted it later. It votes once the log promotes its uid. */
  readonly isAdmitted?: true;
  /** The uids that the last membership change has. Absent if the log has no such entry. */
  readonly admittedUids?: readonly string[];
  /** The highest version of an election that could be read; 0 if there is none. */
  readonly machineVersion: number;
  readonly applied: number;
  readonly log: LogSummary;
  /** Why `log` has no more entries. Intact ones may follow a `gap` or a `corrupt_wal`. */
  readonly readUntil: (typeof LOG_ENDS)[number];
  /** meta.dets is intact, and has the member's term. */
  readonly hasTerm: boolean;
  /** The number of segments in the log of a member that the node does not use; otherwise `null`. */
  readonly unusedSegments: number | null;
}

export interface RaftNode {
  readonly node: string;
  /** `ra/<node>`. */
  readonly directory: string;
  /** `false` if a file could not be read for a reason other than damage, such as its permissions. */
  readonly isReadable: boolean;
  readonly members: readonly MemberState[];
  /** Everything that stops `ra` or a member from starting, or makes it discard entries. */
  readonly faults: readonly RaftFault[];
  /** Members that names.dets lists, but that have no directory. */
  readonly absentMembers: readonly { readonly group: string; readonly directory: string }[];
  /** `._` files from macOS, which `ra` mistakes for log files. */
  readonly strayFiles: readonly string[];
  /** Directories beside `directory` that are copies of it. */
  readonly copies: readonly string[];
  /** Directories beside `directory` from a start under another node name. */
  readonly otherNames: readonly string[];
}
