/*
 * Reads the cluster metadata from the Raft directories of stopped nodes.
 *
 * The first pass verifies every member's log and retains only its indexes and terms. The second pass
 * replays the most up-to-date intact member of each metadata group. Both passes stream, so memory
 * depends on the number of segments, including the deleted ones, and not on the length of the log. Files are opened read-only.
 */
import { basename, dirname, join } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isStorageError, orNull, unlessMissing } from '../../errors.js';
import { combineMembers, type RaftMetadata, type RaftState } from './combine-members.js';
import { readNode } from './node-directory.js';
import { replayGroups } from './replay-members.js';
import { nodeDirectoriesIn } from './sibling-directories.js';
import { larger } from '../../basics/bigints.js';
import { RAFT_DIRECTORY_NAMES } from '../../format/layout/volume-names.js';
import { isNewer } from '../../control-plane/raft/node-state.js';

export type { RaftGroup, RaftMetadata, RaftState } from './combine-members.js';

/**
 * Lists the `ra/<node>` directories at a path: the path itself, those in a Raft directory, or those
 * on a volume.
 */
export function raftNodeDirectories(disk: Disk, path: string): string[] {
  const entries = unlessMissing(() => disk.readDirectory(path)) ?? [];
  const names = entries.map(({ name }) => name);
  if (names.some((name) => /\.(wal|dets)$/.test(name))) return [path];
  for (const name of RAFT_DIRECTORY_NAMES) {
    // No node reads ra/ra, which is a directory that was copied into itself.
    if (!names.includes(name) || name === basename(path)) continue;
    const directories = raftNodeDirectories(disk, join(path, name));
    if (directories.length > 0) return directories;
  }
  const { nodes } = nodeDirectoriesIn(disk, path);
  if (nodes.length > 0 || names.length === 0) return [...nodes];
  // A node's directory that has lost its files still has the directories of its members.
  const isOfNode =
    basename(path).includes('@') && RAFT_DIRECTORY_NAMES.includes(basename(dirname(path)));
  return isOfNode ? [path] : [];
}

/**
 * Corruption is part of the result: `groups` is empty if no member can be replayed.
 *
 * @throws InvalidInputError if a path does not exist, or two directories belong to one node.
 */
export function readRaft(disk: Disk, paths: readonly string[]): RaftState {
  const readings = distinctNodeDirectories(disk, paths).map((path) => readNode(disk, path));
  return combineMembers(readings, (groups) => replayGroups(disk, groups));
}

/** Lists the `ra/<node>` directories at the paths, each once. @throws InvalidInputError if a path does not exist. */
export function distinctNodeDirectories(disk: Disk, paths: readonly string[]): string[] {
  const directories = new Map<string, string>();
  for (const path of paths) {
    if (unlessMissing(() => disk.stat(path))?.kind !== 'directory')
      throw new InvalidInputError(
        `${path}: expected a Raft directory, found no directory`,
        'ENOENT',
      );
    // If the path cannot be listed, reading it reports why.
    for (const directory of orNull(() => raftNodeDirectories(disk, path), isStorageError) ?? [path])
      directories.set(realPathOf(disk, directory), directory);
  }
  return [...directories.values()];
}

/** Returns the path unchanged if it cannot be resolved, for example because it is on another host. */
export function realPathOf(disk: Disk, path: string): string {
  return orNull(() => disk.realPath(path), isStorageError) ?? path;
}

/**
 * Whether a segment that the metadata omits is known not to exist. A fault can hide an entire
 * group, and an uncertain deletion leaves no segment to mark.
 */
export function isComplete({ faults, conflicts, uncertainties, groups }: RaftState): boolean {
  return (
    faults.length + conflicts.length + uncertainties.length === 0 &&
    groups.every(({ hasMajority }) => hasMajority)
  );
}

/**
 * Whether newer data leaves the metadata uncertain: the replay has skipped a command, or newer files hide the majority.
 * The result then neither confirms nor contradicts a snapshot. Example: a later release seals with a new command, so
 * the replay lists a sealed segment as active.
 */
export function dependsOnNewerData({ faults, uncertainties }: RaftMetadata): boolean {
  return faults.some(isNewer) && uncertainties.some(({ kind }) => kind === 'unknown_rules');
}

/** The time of the last change to a topic, in epoch milliseconds; `null` if unknown. */
export function lastRaftChangeOf({ groups }: RaftMetadata): bigint | null {
  const times = groups.flatMap(({ changedAt }) => changedAt ?? []);
  return times.length > 0 ? times.reduce(larger) : null;
}

/** A group without any intact member appears only among the uncertainties. */
export function groupsWithoutMajority({ groups, uncertainties }: RaftMetadata): string[] {
  const names = new Set([
    ...groups.map(({ name }) => name),
    ...uncertainties.map(({ group }) => group),
  ]);
  for (const { name, hasMajority } of groups) if (hasMajority) names.delete(name);
  return [...names];
}

/** Whether the members that were read can lack committed entries. A cluster of one node is its own majority. */
export function isMinority(raft: RaftMetadata): boolean {
  return groupsWithoutMajority(raft).length > 0;
}
