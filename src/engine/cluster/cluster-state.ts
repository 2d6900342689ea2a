/*
 * The nodes boot from their own Raft state, even if a file or a copy supplies the metadata. That state
 * decides whether they may start and whether a seal may truncate, so it is read with every source.
 */
import { basename } from 'node:path';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { isExpected, orNull } from '../../errors.js';
import type { KnownState } from '../../policy/metadata/authorize.js';
import type { OwnState } from '../../policy/metadata/contradictions.js';
import { completeMetadata } from '../../policy/metadata/complete-metadata.js';
import { storedElsewhere } from '../../policy/nodes/start/stored-elsewhere.js';
import { RaftReplays } from '../raft/raft-replays.js';
import { findRaftDirectories } from '../raft/raft-sources.js';
import { isMinority, realPathOf, type RaftState, dependsOnNewerData } from '../raft/read-raft.js';
import { readSupplied, snapshotOf } from './metadata.js';
import type { NodeRoot } from './nodes.js';
import { withRequiredReleases } from '../../control-plane/assured-rules.js';
import { requiredRelease } from '../../store/node-release.js';

export interface ClusterState extends KnownState {
  /** The supplied metadata, completed with `own`; `null` if none was supplied. */
  readonly snapshot: Snapshot | null;
  /** The Raft state that supplied the metadata, if one did. */
  readonly raft: RaftState | null;
  readonly own: OwnState;
  /** The Raft state that the nodes would boot from, unless it is `raft`. It may be unusable. */
  readonly separate: RaftState | null;
}

export interface StateSources {
  /** Paths of metadata files and Raft directories. They may be on other hosts if `state` is set. */
  readonly metadata: readonly string[];
  /** The state, if it does not come from the given nodes: it is that of other hosts, or of a plan. */
  readonly state?: ClusterState | undefined;
  /** The replays that this command has already made. */
  readonly replays?: RaftReplays | undefined;
  /** Receives the warnings about the metadata files, again with each reading. */
  readonly warn?: ((text: string) => void) | undefined;
}

export const NO_STATE: ClusterState = {
  snapshot: null,
  raft: null,
  own: { kind: 'absent' },
  separate: null,
};

/**
 * Reads the metadata and the Raft state of local nodes. A writer calls this after locking them.
 *
 * @throws InvalidInputError if the metadata is invalid.
 */
export function readClusterState(
  disk: Disk,
  { metadata, state, replays = new RaftReplays(), warn }: StateSources,
  nodes: readonly NodeRoot[],
): ClusterState {
  if (state) return state;
  const { snapshot = null, raft = null } =
    metadata.length > 0 ? readSupplied(disk, metadata, replays) : {};
  for (const warning of snapshot?.warnings ?? []) warn?.(warning);
  const identify = (path: string): string => realPathOf(disk, path);
  const own = ownRaftOf(disk, nodes).map((directory) => ({ node: basename(directory), directory }));
  const candidates = raft?.nodes ?? [];
  const booted = [...own, ...storedElsewhere(candidates, own, identify)].map(
    ({ directory }) => directory,
  );
  const sources = candidates.map(({ directory }) => identify(directory));
  const isSource =
    booted.length === sources.length && booted.every((path) => sources.includes(identify(path)));
  const supplied = suppliedState(snapshot, raft);
  const separate = isSource ? null : orNull(() => replays.read(disk, booted), isExpected);
  const releases = nodes.map(({ root }) => requiredRelease(disk, root));
  return withVolumeReleases(separate ? withOwnState(supplied, separate) : supplied, releases);
}

/** Adds the releases that the format markers of the log directories require. */
export function withVolumeReleases(state: ClusterState, releases: readonly string[]): ClusterState {
  return { ...state, snapshot: state.snapshot && withRequiredReleases(state.snapshot, releases) };
}

/** A node's directory beside its log directory takes precedence over a named one, which may be a backup. */
function ownRaftOf(disk: Disk, nodes: readonly NodeRoot[]): string[] {
  return nodes.flatMap((node) => {
    const beside = findRaftDirectories(disk, [node]);
    return beside.length > 0 ? beside : (node.raftDirectories ?? []);
  });
}

/** The state of nodes that boot from the Raft state that supplies the metadata, if one does. */
export function suppliedState(snapshot: Snapshot | null, raft: RaftState | null): ClusterState {
  return { snapshot, raft, own: ownStateOf(raft, snapshot), separate: null };
}

export function withOwnState(supplied: ClusterState, separate: RaftState): ClusterState {
  const replayed = dependsOnNewerData(separate)
    ? null
    : orNull(() => snapshotOf(separate), isExpected);
  const own = ownStateOf(separate, replayed);
  const snapshot =
    supplied.snapshot && own.kind !== 'absent'
      ? completeMetadata(supplied.snapshot, own.snapshot)
      : supplied.snapshot;
  return { snapshot, raft: supplied.raft, own, separate };
}

function ownStateOf(raft: RaftState | null, snapshot: Snapshot | null): OwnState {
  if (!raft || !snapshot) return { kind: 'absent' };
  return { kind: isMinority(raft) ? 'minority' : 'majority', snapshot };
}
