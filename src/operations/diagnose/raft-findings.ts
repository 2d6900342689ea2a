import { basename, resolve, sep } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { raftMetadataOf, readMetadata } from '../../engine/cluster/metadata.js';
import { compareWithRaft } from '../../engine/raft/compare-file.js';
import type { RaftMetadata } from '../../engine/raft/read-raft.js';
import { isExpected, orNull } from '../../errors.js';
import type { RaftFindings } from '../../policy/runbook/volume-steps.js';

export const NO_RAFT_FINDINGS: RaftFindings = {
  newerRaftState: [],
  withoutRaftMajority: [],
  replaceableRaftState: [],
};

/**
 * Examines the Raft state of stopped nodes.
 *
 * @param isQuestioned the files on disk contradict `metadata`. Only then is a metadata file compared
 *   with the Raft state, which takes a replay.
 */
export function raftFindings(
  disk: Disk,
  directories: readonly string[],
  metadata: readonly string[],
  isQuestioned: boolean,
): RaftFindings {
  const raft = raftMetadataOf(disk, metadata);
  if (raft) {
    const withoutRaftMajority = groupsWithoutMajority(raft);
    const replaceableRaftState =
      withoutRaftMajority.length === 0 ? replaceable(raft, directories) : [];
    return { ...NO_RAFT_FINDINGS, withoutRaftMajority, replaceableRaftState };
  }
  const isNewer =
    isQuestioned && orNull(() => isRaftNewer(disk, directories, metadata), isExpected) === true;
  return { ...NO_RAFT_FINDINGS, newerRaftState: isNewer ? directories : [] };
}

function isRaftNewer(
  disk: Disk,
  directories: readonly string[],
  files: readonly string[],
): boolean {
  const raft = raftMetadataOf(disk, directories);
  if (!raft || groupsWithoutMajority(raft).length > 0) return false;
  return compareWithRaft(disk, files, raft, readMetadata(disk, directories)) === 'raft';
}

/** A group without any intact member appears only among the uncertainties. */
function groupsWithoutMajority({ groups, uncertainties }: RaftMetadata): string[] {
  const names = new Set([
    ...groups.map(({ name }) => name),
    ...uncertainties.map(({ group }) => group),
  ]);
  for (const { name, hasMajority } of groups) if (hasMajority) names.delete(name);
  return [...names];
}

/** A node's directory holds all of its groups, so each group needs a majority without it. */
function replaceable({ groups, faults }: RaftMetadata, directories: readonly string[]): string[] {
  const faulty = directories.filter((directory) =>
    faults.some(({ path }) => resolve(path).startsWith(resolve(directory) + sep)),
  );
  const nodes = faulty.map((directory) => basename(directory));
  const keepsMajority = groups.every(({ voters, intact }) => {
    const remaining = voters.filter((node) => intact.includes(node) && !nodes.includes(node));
    return remaining.length * 2 > voters.length;
  });
  return keepsMajority ? faulty : [];
}
