/*
 * The nodes boot from their own Raft state, even if a file or a copy supplies the metadata. That state
 * decides whether they may start, and completes the supplied metadata.
 */
import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isExpected, orNull } from '../../errors.js';
import { completeMetadata } from '../../policy/metadata/complete-metadata.js';
import { storedElsewhere } from '../../policy/start/stored-elsewhere.js';
import {
  pinnedMetadataOf,
  raftMetadataOf,
  readMetadata,
  snapshotOf,
  type LoadedMetadata,
} from '../cluster/metadata.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { findRaftDirectories } from './raft-sources.js';
import { groupsWithoutMajority, realPathOf, type RaftState } from './read-raft.js';

/** Reads the metadata. If it does not come from the local nodes' Raft directories, also replays those. */
export function readMetadataWithOwnState(
  disk: Disk,
  paths: readonly string[],
  nodes: readonly NodeRoot[],
): LoadedMetadata {
  const pinned = pinnedMetadataOf(paths);
  if (pinned) return pinned;
  const supplied = { snapshot: readMetadata(disk, paths), raft: raftMetadataOf(disk, paths) };
  const own = findRaftDirectories(disk, nodes);
  const candidates = supplied.raft?.nodes ?? [];
  const identify = (path: string): string => realPathOf(disk, path);
  const named = own.map((directory) => ({ node: basename(directory), directory }));
  const booted = [...named, ...storedElsewhere(candidates, named, identify)].map(
    ({ directory }) => directory,
  );
  const suppliedPaths = candidates.map(({ directory }) => identify(directory));
  if (
    booted.length === candidates.length &&
    booted.every((path) => suppliedPaths.includes(identify(path)))
  )
    return supplied;
  const raft = orNull(() => raftMetadataOf(disk, booted), isExpected);
  return raft ? withOwnState(disk, supplied, raft) : supplied;
}

export function withOwnState(
  disk: Disk,
  supplied: LoadedMetadata,
  raft: RaftState,
): LoadedMetadata {
  const hasMajority = groupsWithoutMajority(raft).length === 0;
  const own = { raft, hasMajority, snapshot: orNull(() => snapshotOf(disk, [], raft), isExpected) };
  const snapshot = own.snapshot
    ? completeMetadata(supplied.snapshot, own.snapshot, hasMajority)
    : supplied.snapshot;
  return { ...supplied, snapshot, own };
}
