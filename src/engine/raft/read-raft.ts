/*
 * Reads the cluster metadata from the Raft directories of stopped nodes.
 *
 * The first pass verifies every member's log and keeps only its indexes and terms. The second pass
 * replays the most up-to-date intact member of each group. Both passes stream, so memory depends on
 * the number of segments and not on the length of the log. Files are only opened for reading.
 */
import { basename, dirname, join } from 'node:path';
import { groupBy } from '../../basics/lists.js';
import { Replay, type ReplayResult } from '../../control-plane/raft/replay.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, unlessMissing } from '../../errors.js';
import { combineMembers, isIntact, type RaftMetadata } from './combine-members.js';
import {
  faultAt,
  orFault,
  readMembers,
  readRaftSnapshot,
  scanMembers,
  type Member,
  type RaftFault,
} from './node-directory.js';

export type { RaftGroup, RaftMetadata, RaftUncertainty } from './combine-members.js';

/**
 * Lists the `ra/<node>` directories at a path: the path itself, those in a Raft directory, or those
 * on a volume.
 */
export function raftNodeDirectories(disk: Disk, path: string): string[] {
  const entries = unlessMissing(() => disk.readDirectory(path)) ?? [];
  const names = entries.map(({ name }) => name);
  if (names.some((name) => /\.(wal|dets)$/.test(name))) return [path];
  if (names.includes('ra') && basename(path) !== 'ra')
    return raftNodeDirectories(disk, join(path, 'ra'));
  return entries.flatMap(({ name, kind }) =>
    kind !== 'file' && name.includes('@') ? join(path, name) : [],
  );
}

/**
 * Corruption is part of the result: `groups` is empty if no member can be replayed.
 *
 * @throws InvalidInputError if a path does not exist, or two directories belong to one node.
 */
export function readRaft(disk: Disk, paths: readonly string[]): RaftMetadata {
  const faults: RaftFault[] = [];
  const directories = new Map<string, string>();
  for (const path of paths) {
    if (unlessMissing(() => disk.stat(path))?.kind !== 'directory')
      throw new InvalidInputError(
        `${path}: expected a Raft directory, found no directory`,
        'ENOENT',
      );
    orFault(path, faults, () => {
      for (const directory of raftNodeDirectories(disk, path))
        directories.set(disk.realPath(directory), directory);
    });
  }
  const members = [...directories.values()].flatMap(
    (directory) => orFault(directory, faults, () => readMembers(disk, directory, faults)) ?? [],
  );
  return combineMembers(members, faults, (groups) => replayGroups(disk, groups));
}

/** Replays the first intact member of each group, and falls back to the next if that fails. */
export function replayGroups(
  disk: Disk,
  groups: readonly (readonly Member[])[],
): Map<Member, ReplayResult> {
  const finished = new Map<Member, ReplayResult>();
  for (;;) {
    const pending = groups
      .flatMap((members) => members.find(isIntact) ?? [])
      .filter((member) => !finished.has(member));
    if (pending.length === 0) return finished;
    for (const [directory, members] of groupBy(pending, (member) => dirname(member.directory))) {
      const replays = new Map(members.map((member) => [member, startReplay(disk, member)]));
      scanMembers(disk, directory, replays, false);
      for (const [member, replay] of replays) {
        if (replay.index !== member.log.lastIndex)
          member.faults.push(
            faultAt(member.directory, replay.fault ?? 'the log changed while it was being read'),
          );
        if (isIntact(member)) finished.set(member, replay.result());
      }
    }
  }
}

function startReplay(disk: Disk, { log, voters, snapshotPath, faults }: Member): Replay {
  const replay = new Replay(log, voters);
  if (snapshotPath !== null) {
    orFault(snapshotPath, faults, () => {
      const { header, state } = readRaftSnapshot(disk, snapshotPath);
      replay.loadSnapshot(header, state);
    });
  }
  return replay;
}

/**
 * Whether a segment that the metadata omits is known not to exist. A fault can hide an entire
 * group, and an uncertain deletion leaves no segment to mark.
 */
export function isComplete({ faults, uncertainties, groups }: RaftMetadata): boolean {
  return (
    faults.length + uncertainties.length === 0 && groups.every(({ hasMajority }) => hasMajority)
  );
}
