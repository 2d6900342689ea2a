import { basename, dirname, join } from 'node:path';
import { hasCode, isStorageError, orNull, StorageError, unlessMissing } from '../errors.js';
import { FORMAT_MARKER, isCopyName, parseLogName } from '../format/layout/names.js';
import type { Disk, FileStat } from './disk.js';

/** The owner, group and permissions of a file or directory. */
export interface FileAccess extends Pick<FileStat, 'ownerId' | 'groupId' | 'permissions'> {
  /** The file whose access control list (ACL) should be copied. */
  readonly aclSource?: string;
}

/** Limits the directory entries examined, since a log directory can be very large. */
const MAX_NEIGHBOURS = 32;

/**
 * Chooses the owner and permissions for a new file, preferring those of the file it replaces. In a
 * segment directory, falls back to a sibling log file, a log file of another segment, and then the
 * format marker. Returns `null` if none of these exists.
 */
export function accessForFile(disk: Disk, path: string): FileAccess | null {
  const oldFile = unlessMissing(() => disk.lstat(path));
  if (oldFile?.kind === 'file') return { ...oldFile, aclSource: path };
  const directory = dirname(path);
  if (!isCopyName(basename(directory))) return null;
  const near =
    unlessMissing(() => logFileIn(disk, directory)) ??
    logFileBeside(disk, directory) ??
    markerAbove(disk, directory);
  // A sealed file may be read-only, but the new file must be writable.
  return near && { ...near.stat, permissions: near.stat.permissions | 0o600, aclSource: near.path };
}

/**
 * Chooses the owner and permissions for a segment directory: its current ones, else another
 * segment's, else the log directory's. Without a format marker, the last fallback is owner-only.
 */
export function accessForDirectory(disk: Disk, path: string): FileAccess {
  const stat = unlessMissing(() => disk.stat(path));
  if (stat) return { ...stat, aclSource: path };
  const near = logFileBeside(disk, path);
  if (near) return { ...disk.stat(dirname(near.path)), aclSource: dirname(near.path) };
  const parent = disk.stat(dirname(path));
  return markerAbove(disk, path)
    ? { ...parent, aclSource: dirname(path) }
    : { ...parent, permissions: 0o700 };
}

/**
 * Applies owner, permissions and ACL to a descriptor, as far as the current user is allowed.
 *
 * @throws StorageError if the owner of the original would lose its access.
 */
export function applyAccess(disk: Disk, fd: number, access: FileAccess): void {
  const { ownerId, groupId, permissions } = disk.fstat(fd);
  const isOwners = ownerId === access.ownerId;
  const hasGroup =
    (isOwners && groupId === access.groupId) ||
    isPermitted(() => disk.changeOwner(fd, access.ownerId, access.groupId)) ||
    (!isOwners && isPermitted(() => disk.changeOwner(fd, ownerId, access.groupId)));
  // With an ACL, the group bits are the ACL mask. Copying the bits without the ACL could give the
  // group extra access.
  const model = hasGroup && access.permissions & 0o070 ? access.aclSource : undefined;
  const isAlike = hasGroup && (model === undefined || copyAcl(disk, model, fd));
  const mode = isAlike ? access.permissions : forAnyGroup(access.permissions);
  // A node that does not own the new file can use it only through the group bits.
  const losesGroupBits = (access.permissions & ~mode) !== 0;
  if (model !== undefined && losesGroupBits && disk.fstat(fd).ownerId !== access.ownerId)
    throw lockOutError(model);
  if (mode !== permissions || model !== undefined) isPermitted(() => disk.changeMode(fd, mode));
}

function lockOutError(model: string): StorageError {
  return new StorageError(
    'EPERM',
    model,
    `${model}: cannot copy its owner or its ACL to a new file, so the node could not use that file. Run malachi as the owner or as root, or install perl or python3`,
  );
}

/** @returns whether the ACL was copied, or the file system does not support ACLs. */
function copyAcl(disk: Disk, model: string, fd: number): boolean {
  return isPermitted(() => orNull(() => disk.copyAccessList(model, fd), hasCode('ENOTSUP')));
}

/** Sets the group bits to the "other" bits, so that a different group gains no access. */
export function forAnyGroup(permissions: number): number {
  return (permissions & ~0o070) | ((permissions & 0o007) << 3);
}

/**
 * Returns `false` if the change is not allowed. Only root can chown, the ID must be mapped in the
 * container, some file systems have no owners, and an ACL needs an interpreter.
 */
function isPermitted(change: () => void): boolean {
  return orNull(change, hasCode('EPERM', 'EINVAL', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS')) !== null;
}

interface Neighbour {
  readonly path: string;
  readonly stat: FileStat;
}

function logFileIn(disk: Disk, directory: string): Neighbour | null {
  const names = disk.someNames(directory, MAX_NEIGHBOURS);
  const name = names.find((one) => parseLogName(one) !== null);
  return name === undefined ? null : neighbour(disk, join(directory, name));
}

/** Finds a log file of any segment in the same parent directory, skipping unreadable segments. */
function logFileBeside(disk: Disk, directory: string): Neighbour | null {
  const parent = dirname(directory);
  const names = ifReadable(() => disk.someNames(parent, MAX_NEIGHBOURS));
  if (!names) return null;
  for (const name of names.filter(isCopyName)) {
    const file = ifReadable(() => logFileIn(disk, join(parent, name)));
    if (file) return file;
  }
  return null;
}

/** Finds the format marker above a segment directory, which may be inside a shard. */
function markerAbove(disk: Disk, directory: string): Neighbour | null {
  const parent = dirname(directory);
  const markerIn = (root: string): Neighbour | null =>
    ifReadable(() => neighbour(disk, join(root, FORMAT_MARKER)));
  return markerIn(parent) ?? markerIn(dirname(parent));
}

function neighbour(disk: Disk, path: string): Neighbour {
  return { path, stat: disk.stat(path) };
}

function ifReadable<T>(look: () => T): T | null {
  return orNull(look, isStorageError);
}
