/* Finds the files that stop `ra` from booting although every readable entry is intact. */
import { join } from 'node:path';
import { faultAt, type RaftFault } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { isMisspelling } from '../../format/raft/config.js';
import { allPathsIn, isAppleDouble, pathsIn } from './member-directory.js';

/** `ra` creates this file at its first start, together with a WAL. */
const START_MARKER = 'segment_name_upgrade_marker';
/** A uid ends with 12 random characters, so two distinct uids do not share half of them. */
const MAX_UID_ERRORS = 6;

/**
 * @param idleUids the uids of the members that have no entry in the WAL.
 * @param otherUids the uids in the WAL that match no readable member directory.
 */
export function walFaults(
  disk: Disk,
  directory: string,
  idleUids: readonly string[],
  otherUids: ReadonlySet<string>,
): RaftFault[] {
  const wals = pathsIn(disk, directory, '.wal');
  if (wals.length === 0)
    return pathExists(disk, join(directory, START_MARKER))
      ? [faultAt(directory, 'the .wal file is missing, and with it the newest entries')]
      : [];
  // The checksums do not cover a writer's uid. `ra` discards the entries of an unknown writer.
  const lost = idleUids.filter((uid) =>
    [...otherUids].some((other) => isMisspelling(other, uid, MAX_UID_ERRORS)),
  );
  return [
    ...wals
      .filter((path) => disk.stat(path).size === 0)
      .map((path) => faultAt(path, 'the file is empty, so the node cannot start')),
    ...lost.map((uid) => faultAt(String(wals.at(-1)), `the uid of member ${uid} is corrupt`)),
  ];
}

/** `ra` replaces an empty segment file only if it is the newest one. */
export function emptySegmentFaults(disk: Disk, member: string): RaftFault[] {
  const paths = pathsIn(disk, member, '.segment');
  const isEmpty = (path: string): boolean => disk.stat(path).size === 0;
  return paths
    .slice(0, paths.findLastIndex((path) => !isEmpty(path)) + 1)
    .filter(isEmpty)
    .map((path) => faultAt(path, 'the file is empty'));
}

export function strayFilesIn(disk: Disk, directory: string, members: readonly string[]): string[] {
  return [
    ...allPathsIn(disk, directory, '.wal'),
    ...members.flatMap((member) => allPathsIn(disk, member, '.segment')),
  ].filter(isAppleDouble);
}
