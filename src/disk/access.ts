import { basename, dirname, join } from 'node:path';
import { hasCode, isStorageError, orNull, unlessMissing } from '../errors.js';
import { FORMAT_MARKER, isCopyName, parseLogName } from '../format/layout/names.js';
import type { Disk, FileStat } from './disk.js';

/** Whose a file or a directory is, and who may read and write it. */
export interface FileAccess extends Pick<FileStat, 'ownerId' | 'groupId' | 'permissions'> {
  /** The file whose access control list goes with it. */
  readonly model?: string;
}

/** Neighbours that are looked at, however many segments a log root has. */
const MOST_NEIGHBOURS = 32;

/**
 * What a new file at `path` is due: the access of the file that it replaces, or else, in a segment directory, of a log
 * file beside it, of one in a directory beside its own, or of its log root's marker. `null` where there is none.
 */
export function accessForFile(disk: Disk, path: string): FileAccess | null {
  const oldFile = unlessMissing(() => disk.lstat(path));
  if (oldFile?.kind === 'file') return { ...oldFile, model: path };
  const directory = dirname(path);
  if (!isCopyName(basename(directory))) return null;
  const near =
    unlessMissing(() => logFileIn(disk, directory)) ??
    logFileBeside(disk, directory) ??
    markerAbove(disk, directory);
  // Sealed files may have been made read-only; the next one is still to be written.
  return near && { ...near.stat, permissions: near.stat.permissions | 0o600, model: near.path };
}

/**
 * What a segment directory at `path` is due: the access that it has, or that of one beside it, or of its log root.
 * Where nothing tells whom a node lets read its records, its owner alone may.
 */
export function accessForDirectory(disk: Disk, path: string): FileAccess {
  const stat = unlessMissing(() => disk.stat(path));
  if (stat) return { ...stat, model: path };
  const near = logFileBeside(disk, path);
  if (near) return { ...disk.stat(dirname(near.path)), model: dirname(near.path) };
  const parent = disk.stat(dirname(path));
  return markerAbove(disk, path)
    ? { ...parent, model: dirname(path) }
    : { ...parent, permissions: 0o700 };
}

/** Gives an open file or directory the access, as far as this user may. */
export function giveAccess(disk: Disk, fd: number, access: FileAccess): void {
  const { ownerId, groupId, permissions } = disk.fstat(fd);
  const isOwners = ownerId === access.ownerId;
  const hasGroup =
    (isOwners && groupId === access.groupId) ||
    isPermitted(() => disk.changeOwner(fd, access.ownerId, access.groupId)) ||
    (!isOwners && isPermitted(() => disk.changeOwner(fd, ownerId, access.groupId)));
  // Under an access control list the group's bits bound what its entries allow: without the list they would be the group's own.
  const model = hasGroup && access.permissions & 0o070 ? access.model : undefined;
  const isAlike = hasGroup && (model === undefined || copyList(disk, model, fd));
  const mode = isAlike ? access.permissions : forAnyGroup(access.permissions);
  if (mode !== permissions || model !== undefined) isPermitted(() => disk.changeMode(fd, mode));
}

/** @returns whether the file has the model's list now; so it is where the file system has no such lists. */
function copyList(disk: Disk, model: string, fd: number): boolean {
  return isPermitted(() => orNull(() => disk.copyAccessList(model, fd), hasCode('ENOTSUP')));
}

/** What one group may do is not for another: that one may do what everybody may. */
export function forAnyGroup(permissions: number): number {
  return (permissions & ~0o070) | ((permissions & 0o007) << 3);
}

/** Only root may give files away, and to nobody that its container does not know; some file systems know no owners. */
function isPermitted(change: () => void): boolean {
  return orNull(change, hasCode('EPERM', 'EINVAL', 'ENOTSUP', 'EOPNOTSUPP')) !== null;
}

interface Neighbour {
  readonly path: string;
  readonly stat: FileStat;
}

function logFileIn(disk: Disk, directory: string): Neighbour | null {
  const names = disk.someNames(directory, MOST_NEIGHBOURS);
  const name = names.find((one) => parseLogName(one) !== null);
  return name === undefined ? null : neighbour(disk, join(directory, name));
}

/** Of another segment: one that cannot be looked at bars no work on this one. */
function logFileBeside(disk: Disk, directory: string): Neighbour | null {
  const parent = dirname(directory);
  const names = ifReadable(() => disk.someNames(parent, MOST_NEIGHBOURS));
  if (!names) return null;
  for (const name of names.filter(isCopyName)) {
    const file = ifReadable(() => logFileIn(disk, join(parent, name)));
    if (file) return file;
  }
  return null;
}

/** Of the log root that a segment directory lies in, or in a shard of it. */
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
