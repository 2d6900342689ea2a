import { join } from 'node:path';
import type { DirectoryEntry, Disk, FileStat } from '../../disk/disk.js';
import type { FileBefore, Manifest } from '../../engine/quarantine/quarantine-manifest.js';
import { INTENT_MARKERS } from '../../format/layout/names.js';
import { StorageError, unlessMissing } from '../../errors.js';
import { overlay } from '../../disk/overlay.js';
/** An open simulated file: the prefix left in place, then the quarantined bytes, then zeros. */
interface OpenFile {
  readonly before: FileBefore;
  readonly path: string;
  readonly leftFd: number | null;
  readonly pieceFd: number | null;
}

/** Simulated descriptors are negative, so they cannot collide with real descriptors. */
let lastDescriptor = -1;

/**
 * Returns a view for reading the disk as it would be after an entry is restored. A dry run uses the
 * view to check the next entry of the same copy.
 *
 * @param names the entry's files to restore.
 */
export function restoredView(
  disk: Disk,
  entry: string,
  { directory, files }: Manifest,
  names: ReadonlySet<string>,
): Disk {
  const restoredFiles = new Map<string, FileBefore | null>();
  for (const note of INTENT_MARKERS.keys()) restoredFiles.set(join(directory, note), null);
  for (const { name, before } of files) {
    if (names.has(name)) restoredFiles.set(join(directory, name), before);
  }
  const openFiles = new Map<number, OpenFile>();

  return overlay(disk, {
    open: (path, ...how) => {
      const original = restoredFiles.get(path);
      if (original === undefined) return disk.open(path, ...how);
      if (original === null) throw missing(path);
      const { leftBytes, piece } = original;
      const leftFd = leftBytes > 0 ? disk.open(path, 'read') : null;
      const pieceFd = piece && disk.open(join(entry, piece.file), 'read');
      openFiles.set(--lastDescriptor, { before: original, path, leftFd, pieceFd });
      return lastDescriptor;
    },
    close: (fd) => {
      const file = openFiles.get(fd);
      if (!file) return disk.close(fd);
      openFiles.delete(fd);
      for (const part of [file.leftFd, file.pieceFd]) if (part !== null) disk.close(part);
    },
    read: (fd, target, position) => {
      const file = openFiles.get(fd);
      return file ? readPart(disk, file, target, position) : disk.read(fd, target, position);
    },
    fstat: (fd) => {
      const file = openFiles.get(fd);
      return file ? statOf(file.path, file.before) : disk.fstat(fd);
    },
    lstat: (path) => {
      const original = restoredFiles.get(path);
      if (original === null) throw missing(path);
      return original ? statOf(path, original) : disk.lstat(path);
    },
    readDirectory: (path) => {
      if (path !== directory) return disk.readDirectory(path);
      const entries = unlessMissing(() => disk.readDirectory(path)) ?? [];
      const oldEntries = entries.filter(({ name }) => !restoredFiles.has(join(directory, name)));
      const newEntries = files.flatMap(({ name }): DirectoryEntry[] =>
        restoredFiles.get(join(directory, name)) ? [{ name, kind: 'file', utf8: true }] : [],
      );
      return [...oldEntries, ...newEntries].sort((a, b) => (a.name < b.name ? -1 : 1));
    },
  });
}

function readPart(
  disk: Disk,
  { before, leftFd, pieceFd }: OpenFile,
  target: Uint8Array,
  position: number,
): number {
  const { bytes, leftBytes, blankBytes } = before;
  const pieceEnd = bytes - blankBytes;
  const upTo = (end: number): Uint8Array => target.subarray(0, Math.max(0, end - position));
  if (leftFd !== null && position < leftBytes) return disk.read(leftFd, upTo(leftBytes), position);
  if (pieceFd !== null && position < pieceEnd) {
    return disk.read(pieceFd, upTo(pieceEnd), position - leftBytes);
  }
  return upTo(bytes).fill(0).length;
}

function statOf(path: string, { bytes }: FileBefore): FileStat {
  const identity = `restored ${path}`;
  const owner = { ownerId: 0, groupId: 0, permissions: 0 };
  return { kind: 'file', size: bytes, mtimeNs: 0n, identity, birthNs: 0n, ...owner, linkCount: 1 };
}

function missing(path: string): StorageError {
  return new StorageError('ENOENT', path, `${path}: no such file after the restore`);
}
