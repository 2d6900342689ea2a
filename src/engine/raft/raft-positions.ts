/* A metadata file has no consumer positions, or old ones. The Raft state beside the nodes has them. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { isExpected, orNull } from '../../errors.js';
import { newerSource } from '../../policy/metadata/compare-age.js';
import { isPinned, raftMetadataOf, readMetadata, snapshotOf } from '../cluster/metadata.js';
import type { NodeRoot } from '../cluster/nodes.js';
import { findRaftDirectories } from './raft-sources.js';
import type { RaftState } from './read-raft.js';

/** Takes the positions from the Raft state if it lists the same segments as the file. */
export function withRaftPositions(file: Snapshot, raft: Snapshot | null): Snapshot {
  const isSame = raft && newerSource(file, raft, { file: null, raft: null }) === 'neither';
  return isSame && raft.positions ? { ...file, positions: raft.positions } : file;
}

export interface LocalMetadata {
  readonly snapshot: Snapshot;
  /** The nodes' own Raft state, if it was read to complete a metadata file. */
  readonly ownRaft: RaftState | null;
}

/** Reads the metadata of local nodes. A file is completed with the positions in their Raft state. */
export function readMetadataWithPositions(
  disk: Disk,
  paths: readonly string[],
  nodes: readonly NodeRoot[],
): LocalMetadata {
  const snapshot = readMetadata(disk, paths);
  if (isPinned(paths) || raftMetadataOf(disk, paths)) return { snapshot, ownRaft: null };
  const ownRaft = orNull(() => raftMetadataOf(disk, findRaftDirectories(disk, nodes)), isExpected);
  const current = ownRaft && orNull(() => snapshotOf(disk, [], ownRaft), isExpected);
  return { snapshot: withRaftPositions(snapshot, current), ownRaft };
}
