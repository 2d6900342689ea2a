import { basename, resolve } from 'node:path';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { raftMetadataOf, readMetadata } from '../../engine/cluster/metadata.js';
import { compareWithRaft } from '../../engine/raft/compare-file.js';
import { readNode, readRunningNode } from '../../engine/raft/node-directory.js';
import { ownRaftDirectories } from '../../engine/raft/raft-sources.js';
import type { RaftMetadata, RaftState } from '../../engine/raft/read-raft.js';
import { isExpected, orNull } from '../../errors.js';
import { combineLogFacts } from '../../policy/start/boot-checks.js';
import { decideStart, type StartDecision } from '../../policy/start/decide-start.js';
import type { RaftRemains } from '../../policy/start/offer-rebuild.js';
import type { DiagnoseRequest, Survey } from './survey.js';
import { nodesWithoutRaftState, type NodeVolume } from '../../policy/start/assess-volumes.js';

interface StartInputs extends Readonly<Record<'raft' | 'ownRaft', RaftState | null>> {
  readonly volumes: readonly NodeVolume[];
}

/**
 * Checks the Raft directory that each node would boot from, and decides how the nodes may start.
 * Directories in `raft`, which supplied the metadata, or in `ownRaft` are not read again.
 */
export function examineStart(
  disk: Disk,
  { nodes, hosts, plannedRaft, without = [] }: DiagnoseRequest,
  { raft, ownRaft, volumes }: StartInputs,
  cluster: Survey,
): { readonly start: StartDecision; readonly raftRemains: RaftRemains } {
  const { absent, running, seenRunning, emptyNodes } = cluster;
  const read = (raft ?? ownRaft)?.nodes ?? [];
  const stateAt = (path: string, node: string): RaftNode => {
    const state = read.find(({ directory }) => resolve(directory) === resolve(path));
    const reading = running.includes(node) ? readRunningNode : readNode;
    const isReusable = state && !(running.includes(node) && state.faults.length > 0);
    return isReusable ? state : reading(disk, path).state;
  };
  const beside = (plannedRaft ? [] : nodes).flatMap((entry) =>
    ownRaftDirectories(disk, entry).map(
      (path) => [entry.node, stateAt(path, basename(path))] as const,
    ),
  );
  const own = new Map([...beside, ...(plannedRaft ?? hosts?.raftNodes ?? [])]);
  const ownPaths = [...own.values()].map(({ directory }) => resolve(directory));
  // A directory that was passed as metadata may be a copy, so the node's own one takes precedence.
  const elsewhere = (raft?.nodes ?? []).filter(
    ({ node, directory }) => !own.has(node) && !ownPaths.includes(resolve(directory)),
  );
  const directories = [...elsewhere, ...[...own].map(([node, state]) => ({ ...state, node }))];
  const lost = nodesWithoutRaftState(volumes);
  const isComplete = absent.length + running.length === 0;
  // The nodes boot from their own Raft state, even if a file supplied the metadata.
  const booted = raft ?? ownRaft;
  const usable = directories.filter(({ node }) => !without.includes(node));
  const start = decideStart({
    ...combineLogFacts(volumes),
    nodes: [...cluster.nodes.keys()],
    absent,
    without,
    running,
    seenRunning,
    directories: usable,
    replacedDisks: lost.filter((node) => !own.has(node)),
    emptyLogs: emptyNodes.filter((node) => !own.has(node)),
    outdatedGroups: isComplete
      ? [
          ...(raft ? groupsWithoutMajority(raft) : []),
          ...(booted ? groupsBehindDisks(booted, cluster.placement) : []),
        ]
      : [],
  });
  // A plan creates the Raft directory on a volume that lacks one.
  const planned = volumes.map((one) =>
    plannedRaft?.has(one.node) ? { ...one, raft: 'present' as const } : one,
  );
  return { start, raftRemains: { directories: usable, volumes: planned } };
}

/** Returns the directories if a majority in them has newer metadata than the files. Takes a replay. */
export function newerRaftState(
  disk: Disk,
  directories: readonly string[],
  files: readonly string[],
): readonly string[] {
  const isNewer = (): boolean => {
    const raft = raftMetadataOf(disk, directories);
    if (!raft || groupsWithoutMajority(raft).length > 0) return false;
    return compareWithRaft(disk, files, raft, readMetadata(disk, directories)) === 'raft';
  };
  return orNull(isNewer, isExpected) === true ? directories : [];
}

/**
 * A node writes a segment only after its registration was committed. If no majority is known to store that
 * entry, some members have lost it, and a leader without it would have the segment deleted.
 */
function groupsBehindDisks({ uncommitted }: RaftState, { onDisk }: Survey['placement']): string[] {
  return [...uncommitted].flatMap(([group, segments]) =>
    segments.some((segment) => onDisk.has(segment)) ? group : [],
  );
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
