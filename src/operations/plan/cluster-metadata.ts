import { createHash } from 'node:crypto';
import { sentenceList } from '../../basics/counting.js';
import { itemAt } from '../../basics/lists.js';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import { pinMetadata, snapshotOf, pinnedMetadataOf } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { compareWithRaft } from '../../engine/raft/compare-file.js';
import { combineRaftReports, type NodeRaft } from '../../engine/raft/node-report.js';
import { readMetadataWithOwnState, withOwnState } from '../../engine/raft/own-state.js';
import { raftWarnings } from '../../engine/raft/raft-sources.js';
import { jsonLine } from '../../basics/json-output.js';
import type { Controller, Host } from '../../remote/transport/host.js';

export interface HostRaft {
  readonly host: Host;
  readonly raft: readonly NodeRaft[];
}

export interface ClusterMetadata {
  /** To pass to operations, which then all use the same snapshot. Empty without metadata. */
  readonly paths: readonly string[];
  readonly snapshot: Snapshot | null;
  /** The Raft directory of each host, keyed by node name. Paths start with `NODE:`. */
  readonly raftNodes: ReadonlyMap<string, RaftNode>;
}

/**
 * Loads the metadata from paths on the controller or, if there are none, from the hosts' Raft state.
 *
 * @param localNodes nodes whose Raft state is not in `hosts`, but beside their log directories.
 * @param listsFaults the result of the command lists the faults of the Raft state, so they need no note.
 * @throws InvalidInputError for an invalid metadata file.
 */
export function loadMetadata(
  { disk, note }: Controller,
  paths: readonly string[],
  hosts: readonly HostRaft[],
  {
    localNodes = [],
    listsFaults = false,
  }: { localNodes?: readonly NodeRoot[]; listsFaults?: boolean } = {},
): ClusterMetadata {
  const reports = hosts.flatMap(({ host, raft }) =>
    raft.map((report) => [`${host.target.node}:`, report] as const),
  );
  const raft = combineRaftReports(reports);
  const raftDirectories = raft.nodes.map(({ directory }) => directory);
  const owners = hosts.flatMap(({ host, raft }) => raft.map(() => host.target.node));
  const raftNodes = new Map(raft.nodes.map((state, at) => [itemAt(owners, at), state]));
  if (paths.length > 0) {
    // Replays are cached per array. A node may have run while the operator was being asked.
    const uncached = pinnedMetadataOf(paths) ? paths : [...paths];
    const supplied = readMetadataWithOwnState(disk, uncached, localNodes);
    const loaded = reports.length > 0 ? withOwnState(disk, supplied, raft) : supplied;
    const onHosts = reports.length > 0 && !loaded.raft && loaded.own?.snapshot;
    if (onHosts && compareWithRaft(disk, paths, raft, onHosts) === 'raft')
      note(
        'The Raft state on the hosts is newer than the metadata file. Using the file. To use the Raft state, omit --metadata and the "metadata" key of the cluster file.',
      );
    return { paths: pinMetadata(paths, loaded), snapshot: loaded.snapshot, raftNodes };
  }
  if (raft.groups.length === 0) {
    if (!listsFaults)
      for (const { message } of raft.faults) note(`Cannot use the Raft state: ${message}`);
    return { paths: [], snapshot: null, raftNodes };
  }
  note(`Using the metadata in the Raft state of ${sentenceList([...raftNodes.keys()])}.`);
  for (const warning of raftWarnings(raft)) note(warning);
  const current = snapshotOf(disk, [], raft);
  const pinned = pinMetadata(raftDirectories, { snapshot: current, raft });
  return { paths: pinned, snapshot: current, raftNodes };
}

/** Ignores when and how the metadata was saved, so that refreshing it does not outdate a plan. */
export function metadataDigest({ snapshot }: ClusterMetadata): string | null {
  if (!snapshot) return null;
  const hash = createHash('sha256');
  for (const segment of snapshot.segments) hash.update(jsonLine(segment));
  return hash.digest('hex');
}
