/* Compares the volumes of a cluster. Each is described on its own host, so local and remote ones get the same findings. */
import { join } from 'node:path';
import { InvalidInputError } from '../../../errors.js';
import type { LogFacts } from './boot-checks.js';
import { isLogDirectoryName } from '../../../format/layout/volume-names.js';

export interface Owner {
  readonly ownerId: number;
  readonly groupId: number;
}

export interface Mode extends Owner {
  readonly permissions: number;
}

/** A log file with records that is stored outside the node's copies. */
export interface UnreadLog {
  readonly path: string;
  /** The segment after which its directory is named, if any. */
  readonly segment: string | null;
  readonly baseOffset: bigint;
  /** In epoch milliseconds; `null` if unknown. */
  readonly firstTimestamp: bigint | null;
}

export interface VolumeFacts extends LogFacts {
  readonly root: string;
  /** The log directory's own name. It is `log` or `malachi_log` on a volume. */
  readonly rootName: string;
  /** `absent`: the volume exists, but has no log directory. `blank`: it has no copy and no marker. */
  readonly log: 'used' | 'blank' | 'absent';
  /** If the log directory is not `used`, another one on the volume, such as `log.old`. */
  readonly otherLog?: string;
  /** The log files with records that are outside the node's copies; absent if there are none. */
  readonly unreadLogs?: readonly UnreadLog[];
  /** A `lost+found` that has directories, and that this user may not list. */
  readonly closedLostAndFound?: string;
  /** The node's only Raft directory is inside `root`, and the operator has not named it. */
  readonly containsRaft?: boolean;
  /** `empty`: there is a Raft directory, but no state of this node in it. */
  readonly raft: 'present' | 'empty' | 'absent';
  /** Its Raft directory has the state of a failed first boot, which the operator has moved aside. */
  readonly hasFirstBootBackup?: boolean;
  readonly hasIncarnation: boolean;
  /** The oldest release that the format marker allows. */
  readonly requiredRelease: string;
  /** The log directory has data shards. */
  readonly hasShards: boolean;
  /** The node's user according to its own files, and the owner of the log directory. `null` for root. */
  readonly user: Owner | null;
  readonly logOwner: Owner | null;
  /** The distinct modes of the paths that the node writes. Empty if the node is known to run as root. */
  readonly logModes: readonly Mode[];
  readonly raftModes: readonly Mode[];
  readonly raftDirectory: string | null;
  /** The Raft WAL was found, on a file system that no other machine can use. */
  readonly hasLocalWal: boolean;
  /** Running as root could show more of what the node has open. */
  readonly lacksPrivileges: boolean;
  /** Of the file systems that the node writes to. `writable` includes those that could not be examined. */
  readonly capacity: 'writable' | 'full' | 'read_only';
}

export interface NodeVolume extends VolumeFacts {
  readonly node: string;
  /** A local log directory may be a copy that was taken without its volume. A remote one is the node's own. */
  readonly isRemote: boolean;
}

/** A directory that must be created, or given to the node's user. */
export interface VolumeFix {
  readonly node: string;
  readonly path: string;
  readonly problem: 'no_log_directory' | 'wrong_owner' | 'unwritable_raft';
  /** `UID:GID`; `null` if the node runs as root. */
  readonly owner: string | null;
}

export const ROOT_USER = 0;
const WRITE_BITS = { owner: 0o200, group: 0o020, others: 0o002 };

export function lacksLogDirectory({ problem }: VolumeFix): boolean {
  return problem === 'no_log_directory';
}

/**
 * `rsync -a backup/log/ n3/` puts the segments beside `ra/`. If the peers have theirs in `log/`, the node
 * would start without any, and a rebuild would write its Raft state outside the volume.
 *
 * @throws InvalidInputError for such a volume.
 */
export function requireSegmentsInPlace(
  volumes: readonly Pick<NodeVolume, 'node' | 'root' | 'rootName' | 'containsRaft'>[],
): void {
  const peer = volumes.find(({ rootName }) => isLogDirectoryName(rootName));
  const displaced = volumes.find(
    ({ containsRaft, rootName }) => containsRaft && !isLogDirectoryName(rootName),
  );
  if (!peer || !displaced) return;
  throw new InvalidInputError(
    `${displaced.root}: expected the segments of ${displaced.node} in ${peer.rootName}/, as on ${peer.node}, found them beside its Raft directory. ` +
      `Before the node starts, create ${join(displaced.root, peer.rootName)}, and move them and the malachi.* files into it. ` +
      "If the node is configured this way, name each node's Raft directory with --ra-dir or in a cluster file",
  );
}

export function isBlank({ log, raft }: VolumeFacts): boolean {
  return log !== 'used' && raft !== 'present';
}

/**
 * Lists the nodes that appear to have lost their Raft state: `ra/` has none for them, or they lack the
 * `ra/` or the incarnation marker that their peers have.
 */
export function nodesWithoutRaftState(volumes: readonly NodeVolume[]): string[] {
  const isLost = ({ raft, rootName, isRemote, hasIncarnation }: NodeVolume): boolean => {
    if (raft !== 'absent') return raft === 'empty';
    return volumes.some(
      (peer) =>
        (peer.raft === 'present' && (isRemote || isSameKind(peer.rootName, rootName))) ||
        (peer.hasIncarnation && !hasIncarnation),
    );
  };
  return volumes.filter(isLost).map(({ node }) => node);
}

function isSameKind(rootName: string, otherName: string): boolean {
  return rootName === otherName || (isLogDirectoryName(rootName) && isLogDirectoryName(otherName));
}

/** Finds log directories that do not exist yet, and log and Raft directories with paths that their node cannot write. */
export function volumeFixes(volumes: readonly NodeVolume[]): VolumeFix[] {
  const usualUser = volumes.find(({ logOwner }) => logOwner)?.logOwner ?? null;
  return volumes.flatMap(({ node, root, raftDirectory, ...volume }): VolumeFix[] => {
    if (!isLogDirectoryName(volume.rootName) && !volume.isRemote) return [];
    // A replaced disk has no file that shows the node's user.
    const user = volume.user ?? (volume.raft === 'present' ? null : usualUser);
    const owner = user && `${user.ownerId}:${user.groupId}`;
    // The only node of a cluster has no peer from which to fill the directory.
    if (volume.log === 'absent')
      return volumes.length > 1 ? [{ node, path: root, owner, problem: 'no_log_directory' }] : [];
    const denied = (modes: readonly Mode[]) =>
      modes.filter((mode) => user && !canWrite(user, mode));
    const fixes: VolumeFix[] = [];
    // A backup of a log directory is often read-only, so only root's paths count there.
    if (denied(volume.logModes).some(({ ownerId }) => ownerId === ROOT_USER))
      fixes.push({ node, path: root, owner, problem: 'wrong_owner' });
    if (raftDirectory !== null && denied(volume.raftModes).length > 0)
      fixes.push({ node, path: raftDirectory, owner, problem: 'unwritable_raft' });
    return fixes;
  });
}

function canWrite(user: Owner, { ownerId, groupId, permissions }: Mode): boolean {
  const role = ownerId === user.ownerId ? 'owner' : groupId === user.groupId ? 'group' : 'others';
  return (permissions & WRITE_BITS[role]) !== 0;
}
