import { basename, join } from 'node:path';
import { isNewer, type RaftFault } from '../../control-plane/raft/node-state.js';
import { versionWarnings } from '../../control-plane/raft/version-warnings.js';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull, unlessMissing, RefusedError } from '../../errors.js';
import type { NodeRoot } from '../cluster/nodes.js';
import type { Problem } from '../runtime/problem.js';
import { raftNodeDirectories, type RaftMetadata, dependsOnNewerData } from './read-raft.js';
import { logRootOn, raftParentsOf } from '../copies/find-volumes.js';
import { interruptedPlanOn } from '../copies/plan-traces.js';
import { NEWER_DATA } from '../../format/newer-data.js';

/** Whether a path is a Raft directory, or the directory of one node in it. */
export function isRaftDirectory(disk: Disk, path: string): boolean {
  return nodeDirectoriesAt(disk, path).length > 0;
}

function nodeDirectoriesAt(disk: Disk, path: string): string[] {
  const list = () =>
    raftNodeDirectories(disk, path).filter((one) => disk.someNames(one, 1).length > 0);
  return orNull(list, isStorageError) ?? [];
}

/** Finds the Raft directories of any node beside a log directory. */
export function raftDirectoriesBeside(disk: Disk, root: string): string[] {
  return raftParentsOf(disk, root).flatMap((parent) => nodeDirectoriesAt(disk, parent));
}

/** Finds `ra/<node>` beside each node's log directory. */
export function findRaftDirectories(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes.flatMap(({ node, root }) =>
    raftDirectoriesBeside(disk, root).filter((path) => basename(path) === node),
  );
}

/** Gives each node its directories among the Raft directories at `paths`. Other paths are ignored. */
export function withRaftDirectories(
  disk: Disk,
  nodes: readonly NodeRoot[],
  paths: readonly string[],
): NodeRoot[] {
  const directories = paths.flatMap((path) => nodeDirectoriesAt(disk, path));
  return nodes.map((entry) => {
    const { node, raftDirectories = [] } = entry;
    const own = directories.filter((path) => basename(path) === node);
    return own.length > 0
      ? { ...entry, raftDirectories: [...new Set([...raftDirectories, ...own])] }
      : entry;
  });
}

/** Finds the directories that a node would boot from, including one that cannot be listed. */
export function ownRaftDirectories(disk: Disk, entry: NodeRoot): string[] {
  const denied = raftParentsOf(disk, entry.root)
    .map((parent) => join(parent, entry.node))
    .filter(
      (path) =>
        orNull(() => unlessMissing(() => disk.someNames(path, 1)) ?? [], isStorageError) === null,
    );
  return [...findRaftDirectories(disk, [entry]), ...denied];
}

/** The paths of a volume that have Raft state of any node, or cannot be listed. The volume may itself be a Raft directory. */
export function raftPathsOf(disk: Disk, path: string, root: string): string[] {
  const beside = raftParentsOf(disk, root).filter(
    (parent) => orNull(() => raftNodeDirectories(disk, parent), isStorageError)?.length !== 0,
  );
  return beside.length === 0 && isRaftDirectory(disk, path) ? [path] : beside;
}

/** The plans that were interrupted on the volumes of some log directories and `ra/<node>` directories. */
export function interruptedPlansOf(
  disk: Disk,
  roots: readonly string[],
  directories: readonly string[],
): Problem[] {
  const places = [
    ...roots.map((root) => ({ root })),
    ...directories.map((path) => ({
      root: logRootOn(disk, join(path, '../..')),
      raftDirectories: [path],
    })),
  ];
  const problems = places.flatMap((place) => interruptedPlanOn(disk, place) ?? []);
  return [...new Map(problems.map((problem) => [problem.path, problem])).values()];
}

/** The problem code of a `RaftFault`, unless it reports newer data. */
export const RAFT_FAULT = 'ERAFT';

export function faultProblems(faults: readonly RaftFault[]): Problem[] {
  return faults.map(({ path, message, newer }) => ({
    path,
    message,
    code: newer ? NEWER_DATA : RAFT_FAULT,
    exitCode: 1,
  }));
}

/** The findings of every command that takes its metadata from this Raft state, if newer data leaves that uncertain. */
export function newerMetadataProblems(raft: RaftMetadata | null): Problem[] {
  return raft && dependsOnNewerData(raft) ? faultProblems(raft.faults.filter(isNewer)) : [];
}

/** @throws RefusedError `ENEWER` if any of the faults reports newer data. */
export function requireKnownRaft(faults: readonly RaftFault[]): void {
  const newer = faults.find(isNewer);
  if (newer) throw new RefusedError(NEWER_DATA, newer.message);
}

/** Describes what limits the result, one sentence per line. */
export function raftWarnings({
  groups,
  uncertainties,
}: Pick<RaftMetadata, 'groups' | 'uncertainties'>): string[] {
  const minority = groups.find(({ hasMajority }) => !hasMajority);
  return [
    ...versionWarnings(groups),
    ...uncertainties.map(({ group, message }) => `Uncertain in group ${group}: ${message}.`),
    ...(minority
      ? [
          `No majority of the ${minority.voters.length} members of group ${minority.name} could be read in full, so the metadata may be out of date. Add any other Raft directory that exists.`,
        ]
      : []),
  ];
}
