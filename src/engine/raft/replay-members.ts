import { dirname } from 'node:path';
import { sumOf } from '../../basics/lists.js';
import { faultAt } from '../../control-plane/raft/node-state.js';
import { Replay, type ReplayResult } from '../../control-plane/raft/replay.js';
import type { Disk } from '../../disk/disk.js';
import {
  isIntact,
  orFault,
  readRaftSnapshot,
  scanMembers,
  type Member,
} from './member-directory.js';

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
    for (const [directory, members] of Map.groupBy(pending, (member) =>
      dirname(member.directory),
    )) {
      const replays = new Map(members.map((member) => [member, startReplay(disk, member)]));
      scanMembers(disk, directory, replays, false);
      for (const [member, replay] of replays) {
        if (replay.index !== member.log.lastIndex)
          member.faults.push(
            faultAt(member.directory, replay.fault ?? 'the log changed while it was being read'),
          );
        if (isIntact(member)) finished.set(member, replay.result(member.hasFlagsGroup));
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

export function countSegments({ topics }: ReplayResult): number {
  return sumOf(topics, ({ ranges }) => sumOf(ranges, ({ segments }) => segments.length));
}
