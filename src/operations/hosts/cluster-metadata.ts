import { createHash } from 'node:crypto';
import { sentenceList } from '../../basics/counting.js';
import { jsonLine } from '../../json/json-output.js';
import { itemAt } from '../../basics/lists.js';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import {
  NO_STATE,
  readClusterState,
  suppliedState,
  withOwnState,
  type ClusterState,
  type StateSources,
  withVolumeReleases,
} from '../../engine/cluster/cluster-state.js';
import { snapshotOf } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { describeAge } from '../../policy/metadata/compare-age.js';
import { combineRaftReports, type NodeRaft } from '../../engine/raft/node-report.js';
import { raftWarnings } from '../../engine/raft/raft-sources.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import type { VolumeFacts } from '../../policy/nodes/start/assess-volumes.js';

export interface HostRaft {
  readonly host: Host;
  readonly raft: readonly NodeRaft[];
  /** Absent if the request did not examine the volume. */
  readonly volume?: Pick<VolumeFacts, 'requiredRelease'>;
}

export interface ClusterMetadata {
  /** Where the metadata is from. Paths on a host start with `NODE:`. Empty without metadata. */
  readonly paths: readonly string[];
  readonly state: ClusterState;
  /** The Raft directory of each host, keyed by node name. Paths start with `NODE:`. */
  readonly raftNodes: ReadonlyMap<string, RaftNode>;
}

/**
 * Loads the metadata from paths on the controller or, if there are none, from the hosts' Raft state.
 *
 * @param localNodes nodes whose Raft state is not in `hosts`, but beside their log directories.
 * @param listsFaults the result of the command lists the faults of the Raft state, so they need no note.
 * @param needsMetadata `false` for a saved batch, which the hosts' state checks but does not replace.
 * @throws InvalidInputError for an invalid metadata file.
 */
export function loadMetadata(
  { disk, note }: Controller,
  sources: StateSources,
  hosts: readonly HostRaft[],
  {
    localNodes = [],
    listsFaults = false,
    needsMetadata = true,
  }: { localNodes?: readonly NodeRoot[]; listsFaults?: boolean; needsMetadata?: boolean } = {},
): ClusterMetadata {
  const reports = hosts.flatMap(({ host, raft }) =>
    raft.map((report) => [`${host.target.node}:`, report] as const),
  );
  const raft = combineRaftReports(reports);
  const raftDirectories = raft.nodes.map(({ directory }) => directory);
  const owners = hosts.flatMap(({ host, raft }) => raft.map(() => host.target.node));
  const raftNodes = new Map(raft.nodes.map((state, at) => [itemAt(owners, at), state]));
  if (raft.groups.length === 0 && !listsFaults)
    for (const { message } of raft.faults) note(`Cannot use the Raft state: ${message}`);
  const paths = sources.metadata;
  const releases = hosts.flatMap(({ volume }) => volume?.requiredRelease ?? []);
  if (paths.length > 0 || !needsMetadata) {
    const supplied = withVolumeReleases(readClusterState(disk, sources, localNodes), releases);
    if (reports.length === 0) return { paths, state: supplied, raftNodes };
    const state = withOwnState(supplied, raft);
    const { snapshot, own } = state;
    const isFile = snapshot && !state.raft && own.kind !== 'absent';
    const age = isFile ? describeAge(snapshot, own.snapshot, 'on the hosts') : null;
    if (age?.newer === 'raft')
      note(
        `${age.text} Using the file.` +
          (own.kind === 'majority'
            ? ' To use the Raft state, omit --metadata and the "metadata" key of the cluster file.'
            : ''),
      );
    return { paths, state, raftNodes };
  }
  if (raft.groups.length === 0) return { paths: [], state: NO_STATE, raftNodes };
  note(`Using the metadata in the Raft state of ${sentenceList([...raftNodes.keys()])}.`);
  for (const warning of raftWarnings(raft)) note(warning);
  return {
    paths: raftDirectories,
    state: withVolumeReleases(suppliedState(snapshotOf(raft), raft), releases),
    raftNodes,
  };
}

/** Ignores when and how the metadata was saved, so that refreshing it does not outdate a plan. */
export function metadataDigest({ snapshot }: ClusterState): string | null {
  if (!snapshot) return null;
  const hash = createHash('sha256');
  for (const segment of snapshot.segments) hash.update(jsonLine(segment));
  return hash.digest('hex');
}
