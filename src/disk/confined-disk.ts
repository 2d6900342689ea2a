/*
 * `malachi check` confines each command that it runs. Arguments alone cannot show where a command
 * writes, because cluster files, plans, quarantine entries and links also name paths.
 */
import { basename, dirname, join, sep } from 'node:path';
import { RefusedError, isStorageError, orNull } from '../errors.js';
import type { Disk } from './disk.js';

/** Names the only directory in which this process may change files. If empty, there is none. */
export const CONFINEMENT_VARIABLE = 'MALACHI_CHECK_DIRECTORY';

/** The value of that variable; `undefined` unless `check` started this process. */
export const confinement = process.env[CONFINEMENT_VARIABLE];

export function outsideCopy(subject: string): RefusedError {
  return new RefusedError(
    'ECONFINED',
    `${subject}: refused, malachi check changes only its temporary copy of the case. Use local, relative paths, and list the files in "copy"`,
  );
}

/**
 * Returns a disk that refuses every change outside a directory, and takes the files in it for unused.
 *
 * @param directory a path without links, or `''` to refuse every change.
 */
export function confinedDisk(disk: Disk, directory: string): Disk {
  const contains = (real: string | null): boolean =>
    directory !== '' && real !== null && real.startsWith(directory + sep);
  // No call that changes a file follows a link in the last component of its path.
  const inside = (path: string): string => {
    const real = join(disk.realPath(dirname(path)), basename(path));
    if (!contains(real)) throw outsideCopy(path);
    return path;
  };
  // `check` has just created the directory, so no node uses it, even where nothing can prove that.
  // Any other file may belong to a node, such as a Raft WAL that the case's cluster file names.
  const isPrivate = (path: string): boolean =>
    contains(orNull(() => disk.realPath(path), isStorageError));
  return {
    ...disk,
    open: (path, mode, permissions) =>
      disk.open(mode === 'read' ? path : inside(path), mode, permissions),
    symbolicLink: (target, path) => disk.symbolicLink(target, inside(path)),
    rename: (from, to) => disk.rename(inside(from), inside(to)),
    unlink: (path) => disk.unlink(inside(path)),
    makeDirectory: (path, permissions) => disk.makeDirectory(inside(path), permissions),
    removeDirectory: (path) => disk.removeDirectory(inside(path)),
    whoHolds: (paths, by) =>
      disk.whoHolds(
        paths.filter((path) => !isPrivate(path)),
        by,
      ),
    sharedFileSystem: (path) => (isPrivate(path) ? null : (disk.sharedFileSystem?.(path) ?? null)),
  };
}
