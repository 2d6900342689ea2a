/* Finds the directories of a volume that its node could not write to. */
import { basename, join, resolve } from 'node:path';
import type { Disk, FileStat } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import {
  isCopyName,
  isShardName,
  parseCopyFileName,
  parseSegmentName,
  rangeKey,
} from '../../format/layout/names.js';
import type { VolumeFix } from '../../policy/runbook/volume-steps.js';
import type { NodeRoot } from './nodes.js';
import { LOG_DIRECTORY } from '../copies/find-volumes.js';
import { mayExist, raftDirectoryOf } from './volumes.js';

type User = Pick<FileStat, 'ownerId' | 'groupId'>;

const ROOT_USER = 0;
const WRITE_BITS = { owner: 0o200, group: 0o020, others: 0o002 };

function statOf(disk: Disk, path: string): FileStat | null {
  return orNull(() => disk.stat(path), isStorageError);
}

function namesIn(disk: Disk, path: string): string[] {
  return orNull(() => disk.readDirectory(path), isStorageError)?.map(({ name }) => name) ?? [];
}

/**
 * Infers the user that a node runs as. The owner of the volume itself counts only without Raft state,
 * because a node that runs as root can use anyone's directory.
 *
 * @param peers other nodes on this machine, which usually have the same user.
 * @returns `null` for root.
 */
export function nodeUser(disk: Disk, entry: NodeRoot, peers: readonly NodeRoot[]): User | null {
  const raft = raftDirectoryOf(disk, entry);
  const { root } = entry;
  const copies = namesIn(disk, root).filter((name) => isCopyName(name) || isShardName(name));
  const witnesses =
    raft === undefined
      ? [join(root, '..'), ...peers.map((peer) => peer.root)]
      : [raft, ...copies.slice(-1).map((name) => join(root, name))];
  const stats = witnesses.flatMap((path) => statOf(disk, path) ?? []);
  return stats.find(({ ownerId }) => ownerId !== ROOT_USER) ?? null;
}

/** Finds log directories that do not exist yet, and log and Raft directories with paths that their node cannot write. */
export function volumeFixes(disk: Disk, nodes: readonly NodeRoot[]): VolumeFix[] {
  return nodes.flatMap((entry): VolumeFix[] => {
    const { node, root } = entry;
    if (basename(resolve(root)) !== LOG_DIRECTORY) return [];
    const user = nodeUser(disk, entry, nodes);
    const owner = user && `${user.ownerId}:${user.groupId}`;
    if (!statOf(disk, root))
      return mayExist(disk, root) || !statOf(disk, join(root, '..')) || nodes.length === 1
        ? []
        : [{ node, path: root, owner, problem: 'no_log_directory' }];
    if (!user) return [];
    const denied = (paths: readonly string[]): FileStat[] =>
      paths.flatMap((path) => statOf(disk, path) ?? []).filter((stat) => !canWrite(user, stat));
    const raft = raftDirectoryOf(disk, entry);
    const fixes: VolumeFix[] = [];
    // A backup of a log directory is often read-only, so only root's paths count there.
    if (denied([...writtenLogPaths(disk, root)]).some(({ ownerId }) => ownerId === ROOT_USER))
      fixes.push({ node, path: root, owner, problem: 'wrong_owner' });
    if (raft !== undefined && denied(writtenRaftPaths(disk, raft)).length > 0)
      fixes.push({ node, path: raft, owner, problem: 'unwritable_raft' });
    return fixes;
  });
}

function canWrite(user: User, { ownerId, groupId, permissions }: FileStat): boolean {
  const role = ownerId === user.ownerId ? 'owner' : groupId === user.groupId ? 'group' : 'others';
  return (permissions & WRITE_BITS[role]) !== 0;
}

/** The node's directory with its tables, and each member's directory with its newest segment file. */
function writtenRaftPaths(disk: Disk, directory: string): string[] {
  const own = namesIn(disk, directory).flatMap((name) => {
    const path = join(directory, name);
    if (name.endsWith('.dets')) return [path];
    const files = namesIn(disk, path);
    const segments = files.filter((file) => file.endsWith('.segment')).sort();
    const newest = segments.slice(-1).map((file) => join(path, file));
    return files.includes('config') ? [path, ...newest] : [];
  });
  return [directory, ...own];
}

/**
 * Yields every directory, and the files of the newest segment of each range, which may be active.
 * Unrelated entries, such as `lost+found`, are ignored.
 */
function* writtenLogPaths(disk: Disk, directory: string): Generator<string> {
  yield directory;
  const isShard = isShardName(basename(directory));
  const newest = new Map<string, { readonly segment: bigint; readonly path: string }>();
  for (const name of namesIn(disk, directory)) {
    const path = join(directory, name);
    if (isCopyName(name)) yield path;
    else if (!isShard && isShardName(name)) yield* writtenLogPaths(disk, path);
    const id = parseSegmentName(name);
    if (!id) continue;
    const range = rangeKey(id);
    const previous = newest.get(range);
    if (!previous || id.segment > previous.segment)
      newest.set(range, { segment: id.segment, path });
  }
  for (const { path } of newest.values())
    for (const name of namesIn(disk, path)) if (parseCopyFileName(name)) yield join(path, name);
}
