import type { Disk, FileStat } from './disk.js';
import { overlay } from './overlay.js';

/** Members added to `Disk` and `FileStat` after the first release. Optional in a custom disk. */
type LaterMethod = 'changeMode' | 'copyAccessList' | 'someNames' | 'isLocal' | 'whoHolds';
type LaterFact = 'birthNs' | 'permissions';
type StatMethod = 'stat' | 'lstat' | 'fstat';

/** The file status that a custom disk must provide. */
export type OwnFileStat = Omit<FileStat, LaterFact> & Partial<Pick<FileStat, LaterFact>>;

/** A custom disk supplied by a library user. Only the first release's methods are required. */
export type OwnDisk = Omit<Disk, LaterMethod | StatMethod> &
  Partial<Pick<Disk, LaterMethod>> & {
    stat(path: string): OwnFileStat;
    lstat(path: string): OwnFileStat;
    fstat(fd: number): OwnFileStat;
  };

/** Adds defaults for the optional members that a custom disk lacks. */
export function withDiskDefaults(disk: OwnDisk): Disk {
  if (hasAllMethods(disk)) return disk;
  const later: Pick<Disk, LaterMethod | StatMethod> = {
    // Without this method, the custom disk chooses file modes itself.
    changeMode: (fd, mode) => disk.changeMode?.(fd, mode),
    copyAccessList: (model, fd) => disk.copyAccessList?.(model, fd),
    someNames: (path, count) =>
      disk.someNames?.(path, count) ??
      disk
        .readDirectory(path)
        .slice(0, count)
        .map(({ name }) => name),
    isLocal: (path) => disk.isLocal?.(path) ?? false,
    whoHolds: (paths, by) =>
      disk.whoHolds?.(paths, by) ?? {
        kind: 'unknown',
        reason: 'the custom Disk does not implement whoHolds',
      },
    stat: (path) => withStatDefaults(disk.stat(path)),
    lstat: (path) => withStatDefaults(disk.lstat(path)),
    fstat: (fd) => withStatDefaults(disk.fstat(fd)),
  };
  return overlay(disk as Disk, later);
}

function hasAllMethods(disk: OwnDisk): disk is Disk {
  const { changeMode, copyAccessList, someNames, isLocal, whoHolds } = disk;
  return [changeMode, copyAccessList, someNames, isLocal, whoHolds].every(
    (method) => method !== undefined,
  );
}

function withStatDefaults(stat: OwnFileStat): FileStat {
  return { birthNs: 0n, permissions: 0o600, ...stat };
}
