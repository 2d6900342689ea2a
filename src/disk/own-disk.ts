import type { Disk, FileStat } from './disk.js';
import { overlay } from './overlay.js';

/** What came into `Disk` and `FileStat` later: a program that brings its own may do without. */
type LaterMethod = 'changeMode' | 'copyAccessList' | 'someNames' | 'isLocal' | 'whoHolds';
type LaterFact = 'birthNs' | 'permissions';
type Statting = 'stat' | 'lstat' | 'fstat';

/** What a program's own disk tells of a file. */
export type OwnFileStat = Omit<FileStat, LaterFact> & Partial<Pick<FileStat, LaterFact>>;

/** A disk that a program brings: every method that the first release asked for. */
export type OwnDisk = Omit<Disk, LaterMethod | Statting> &
  Partial<Pick<Disk, LaterMethod>> & {
    stat(path: string): OwnFileStat;
    lstat(path: string): OwnFileStat;
    fstat(fd: number): OwnFileStat;
  };

/** The disk with all that the toolkit asks of one. */
export function wholeDisk(disk: OwnDisk): Disk {
  if (isWhole(disk)) return disk;
  const later: Pick<Disk, LaterMethod | Statting> = {
    // Such a disk gives every file the mode that it sees fit.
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
        reason: 'the disk of this program does not tell',
      },
    stat: (path) => wholeStat(disk.stat(path)),
    lstat: (path) => wholeStat(disk.lstat(path)),
    fstat: (fd) => wholeStat(disk.fstat(fd)),
  };
  return overlay(disk as Disk, later);
}

function isWhole(disk: OwnDisk): disk is Disk {
  const { changeMode, copyAccessList, someNames, isLocal, whoHolds } = disk;
  return [changeMode, copyAccessList, someNames, isLocal, whoHolds].every(
    (method) => method !== undefined,
  );
}

function wholeStat(stat: OwnFileStat): FileStat {
  return { birthNs: 0n, permissions: 0o600, ...stat };
}
