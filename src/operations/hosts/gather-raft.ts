/*
 * Reads the Raft state of targets, named nodes and Raft directories, for `metadata`. That state names its own
 * nodes, so the volumes need no names, and a volume without Raft state only gets a note.
 */
import { basename } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { namesIn } from '../../engine/copies/find-volumes.js';
import { combineRaftReports } from '../../engine/raft/node-report.js';
import { RaftReplays } from '../../engine/raft/raft-replays.js';
import {
  interruptedPlansOf,
  ownRaftDirectories,
  raftPathsOf,
} from '../../engine/raft/raft-sources.js';
import { distinctNodeDirectories } from '../../engine/raft/read-raft.js';
import { InvalidInputError, MultipleErrors } from '../../errors.js';
import { NO_VOLUME } from '../../policy/volumes/layout.js';
import { layoutNotes } from '../../policy/volumes/layout-notes.js';
import type { Cluster } from '../cluster/cluster.js';
import { findTargetVolumes, type Resolver } from '../cluster/resolve-cluster.js';
import type { GatheredRaft } from '../metadata/save-raft-metadata.js';
import type { RaftVolume } from './replay-hosts.js';

/**
 * Continues without a host that cannot be reached, and lists it among the errors.
 *
 * @param cluster has the targets as typed, without their nodes.
 * @throws InvalidInputError if there is no Raft state at all; MultipleErrors if only failed hosts may have some.
 */
export async function gatherRaft(
  resolver: Resolver,
  cluster: Cluster,
  raDirs: readonly string[],
): Promise<GatheredRaft> {
  const { disk, note } = resolver;
  const { volumes, failures } = await findRaftVolumes(resolver, cluster);
  const local = readLocalVolumes(disk, volumes);
  const remote = await replayRemotely(resolver, volumes);
  const hostErrors = [...failures, ...remote.failures].map(({ problem }) => problem);

  const localPaths = [...new Set([...raDirs, ...local.flatMap(({ paths }) => paths)])];
  const directories = distinctNodeDirectories(disk, localPaths);
  const replays = new RaftReplays();
  // If all members are local, only the best one of each group is replayed.
  const raft =
    remote.reports.length === 0
      ? replays.read(disk, localPaths)
      : combineRaftReports([
          ...directories.map((path) => ['', replays.report(disk, path)] as const),
          ...remote.reports,
        ]);

  const read = [...local, ...remote.volumes];
  if (raft.groups.length + raft.faults.length === 0) {
    if (hostErrors.length > 0) throw new MultipleErrors(hostErrors);
    const places = [...raDirs, ...cluster.targets.map(({ text }) => text)];
    const named = cluster.nodes.map(({ root }) => root);
    throw new InvalidInputError(
      `${[...places, ...named].join(', ')}: expected a Raft group that stores topics, found none. Without Raft state, fetch the metadata from a running node with --url`,
    );
  }
  const emptyPaths = [
    ...raDirs.filter((path) => distinctNodeDirectories(disk, [path]).length === 0),
    ...read.flatMap(({ label, paths }) => (paths.length === 0 ? (label ?? []) : [])),
  ];
  for (const path of emptyPaths) note(`${path} has no Raft state.`);

  const localRoots = local.map(({ root }) => root);
  return {
    raft,
    raDirs: [...new Set([...raDirs, ...read.flatMap(({ paths }) => paths)])],
    reservedPaths: [...localPaths, ...localRoots],
    errors: [
      ...interruptedPlansOf(disk, localRoots, directories),
      ...remote.interruptions,
      ...hostErrors,
    ],
  };
}

/** The nodes of the cluster file, and the volumes of the targets. */
async function findRaftVolumes(resolver: Resolver, cluster: Cluster) {
  const targets = cluster.targets.map(({ text }) => text);
  const found = await findTargetVolumes(resolver, { given: cluster, targets, search: null });
  for (const text of layoutNotes(found.volumes)) resolver.note(text);

  const ofNodes = cluster.nodes.map(({ node, root }): RaftVolume => ({
    root,
    path: null,
    label: node,
    name: node,
    access: cluster.hosts.get(node),
  }));
  const candidates = found.volumes.filter(
    ({ path, isNested, isBlank }) => !(isNested && isBlank && NO_VOLUME.test(basename(path))),
  );
  const ofTargets = candidates.map(
    ({ root, path, host, access, isNested, isBlank }): RaftVolume => {
      const place = host === null ? path : `${host}:${path}`;
      // A blank directory beside the volumes may be a replaced disk, or anything else.
      return { root, path, label: isNested && isBlank ? null : place, name: host ?? path, access };
    },
  );
  return { volumes: [...ofNodes, ...ofTargets], failures: found.remote.failures };
}

function readLocalVolumes(disk: Disk, volumes: readonly RaftVolume[]) {
  const pathsOf = ({ root, path, name: node }: RaftVolume): string[] => {
    if (path === null) return ownRaftDirectories(disk, { node, root });
    // As with --ra-dir, a volume that cannot be listed becomes a fault, and the others are still read.
    return namesIn(disk, path) === null && path !== root ? [path] : raftPathsOf(disk, path, root);
  };
  return volumes
    .filter(({ access }) => !access)
    .map((volume) => ({ ...volume, paths: pathsOf(volume) }));
}

/** A local run does not load the code for hosts. */
async function replayRemotely({ controller }: Resolver, volumes: readonly RaftVolume[]) {
  if (volumes.every(({ access }) => !access))
    return { volumes: [], reports: [], interruptions: [], failures: [] };
  const { replayHosts } = await import('./replay-hosts.js');
  return replayHosts(await controller(), volumes);
}
