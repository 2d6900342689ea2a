/*
 * The nodes boot from their own Raft state, even if a file or a copy supplies the metadata. That state
 * decides whether they may start, and completes the supplied metadata.
 */
import { basename, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isExpected, orNull } from '../../errors.js';
import { completeMetadata } from '../../policy/metadata/complete-metadata.js';
import {
  pinnedMetadataOf,
  raftMetadataOf,
  readMetadata,
  snapshotOf,
  type LoadedMetadata,
} from '../cluster/metadata.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { findRaftDirectories } from './raft-sources.js';
import type { RaftState } from './read-raft.js';

/** Reads the metadata and, unless it comes from there, the Raft state beside the local nodes. */
export function readMetadataWithOwnState(
  disk: Disk,
  paths: readonly string[],
  nodes: readonly NodeRoot[],
): LoadedMetadata {
  const pinned = pinnedMetadataOf(paths);
  if (pinned) return pinned;
  const supplied = { snapshot: readMetadata(disk, paths), raft: raftMetadataOf(disk, paths) };
  const own = findRaftDirectories(disk, nodes);
  const given = supplied.raft?.nodes.map(({ directory }) => directory) ?? [];
  const isGiven = (path: string): boolean => given.some((one) => resolve(one) === resolve(path));
  if (own.every(isGiven)) return supplied;
  // A node without a Raft directory on its volume may keep it where the operator says.
  const elsewhere = given.filter((path) => own.every((one) => basename(one) !== basename(path)));
  const raft = orNull(() => raftMetadataOf(disk, [...own, ...elsewhere]), isExpected);
  return raft ? withOwnState(disk, supplied, raft) : supplied;
}

export function withOwnState(
  disk: Disk,
  supplied: LoadedMetadata,
  raft: RaftState,
): LoadedMetadata {
  const own = { raft, snapshot: orNull(() => snapshotOf(disk, [], raft), isExpected) };
  const snapshot = own.snapshot
    ? completeMetadata(supplied.snapshot, own.snapshot)
    : supplied.snapshot;
  return { ...supplied, snapshot, own };
}
