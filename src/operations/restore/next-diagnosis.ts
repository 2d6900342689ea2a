/* Finds the cluster for the commands that follow a restore, from its targets or from the inputs of the undone run. */
import { basename, dirname, join, relative, resolve } from 'node:path';
import { groupBy, itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { findUsedRoots } from '../../engine/cluster/volumes.js';
import { isMounted, logRootOfCopy } from '../../engine/copies/log-root.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RunSources } from '../../engine/quarantine/run-record.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { isExpected, orNull } from '../../errors.js';
import {
  isPipePath,
  optionsOf,
  type CommandCall,
  type GivenOption,
  hasOption,
  valuesOf,
  withOptions,
} from '../../policy/common/command-call.js';
import { groupSegments, putBackLocally, putBackWithPlan, type KeptEntry } from './put-back.js';

const INPUTS = ['--node', '--ignore-format', '--sudo', '--remote-program'];
/** Stands for a snapshot that is gone, or was piped. */
const SNAPSHOT_PLACEHOLDER = 'SNAPSHOT';

/**
 * @param targetPaths if the operands of `call` may be volumes, the path of each on its host. Empty if they are quarantines or entries.
 * @returns `null` if the volumes are unknown.
 */
export function diagnosisAfterRestore(
  disk: Disk,
  call: CommandCall,
  results: readonly Restoration[],
  targetPaths: readonly string[],
): CommandCall | null {
  const restored = results.filter(({ files }) => files.length > 0);
  if (targetPaths.some((path) => isQuarantine(path, restored))) return null;

  const given = givenCluster(call, targetPaths);
  const recorded = recordedInputs(disk, restored).filter(
    ({ flag }) => flag !== '--node' || !namesVolumes(given),
  );
  if (!namesVolumes(given) && recorded.length === 0) return null;
  return { ...given, options: [...recorded, ...(given.options ?? [])] };
}

export interface KeptCopy extends KeptEntry {
  /** It starts with the time of the run. */
  readonly runId: string;
  /** The inputs of the run that made the entry. */
  readonly sources: RunSources | null;
}

export interface PutBack {
  readonly commands: readonly string[];
  /** A command has fewer nodes than the undone run. Their Raft state alone may be outdated, which stops a repair. */
  readonly lacksPeers: boolean;
}

/**
 * Returns the shell commands that put the removed records back. Unlike the diagnosis, they are needed most if
 * a volume is gone, so they use whichever of the run's volumes remain.
 *
 * @param isRemote the restore has reached another host.
 */
export function putBackAfterRestore(
  disk: Disk,
  call: CommandCall,
  kept: readonly KeptCopy[],
  {
    targetPaths,
    isRemote,
  }: { readonly targetPaths: readonly string[]; readonly isRemote: boolean },
): PutBack {
  const hasQuarantine = targetPaths.some((path) => isQuarantine(path, kept));
  const given = givenCluster(call, hasQuarantine ? [] : targetPaths);
  // One quarantine can have the runs of several clusters, such as a rehearsal and the real repair.
  const clusterOf = ({ sources }: KeptCopy) =>
    namesVolumes(given) ? '' : String(sources?.replicas);

  const commands: string[] = [];
  let lacksPeers = false;
  for (const copies of groupBy(kept, clusterOf).values()) {
    const volumes = namesVolumes(given) ? given : withRemainingVolumes(disk, given, copies);
    const withSnapshots = (paths: Iterable<string>) =>
      withOptions(volumes, optionsOf('--metadata', paths));

    // Each run may have had its own snapshot, such as one of a single topic.
    const newestFirst = copies.toSorted((a, b) => b.runId.localeCompare(a.runId));
    const byMetadata = [
      ...groupSegments(newestFirst, (copy) => String(metadataInputsOf(copy))).values(),
    ];
    const snapshotsOf = (group: readonly KeptCopy[]) => snapshotsToPutBack(disk, itemAt(group, 0));

    if (isRemote) {
      // A plan covers every segment, so it needs all the snapshots at once.
      const snapshots = compatibleSnapshots(disk, byMetadata.map(snapshotsOf));
      commands.push(...putBackWithPlan(copies, withSnapshots(snapshots)));
      continue;
    }

    for (const group of byMetadata) {
      commands.push(...putBackLocally(group, withSnapshots(snapshotsOf(group))));
    }
    const nodesOfRun = recordedNodes(itemAt(copies, 0).sources);
    lacksPeers ||= countLocalNodes(disk, volumes) < nodesOfRun.length;
  }
  return { commands, lacksPeers };
}

/**
 * Combines the snapshots of several runs. An older one is omitted if it contradicts a newer one, as after a seal.
 *
 * @param byRun newest first.
 */
function compatibleSnapshots(disk: Disk, byRun: readonly (readonly string[])[]): string[] {
  let chosen = [...itemAt(byRun, 0)];
  for (const paths of byRun.slice(1)) {
    const combined = [...new Set([...chosen, ...paths])];
    const files = combined.filter((path) => path !== SNAPSHOT_PLACEHOLDER);
    const isCompatible = files.length < 2 || orNull(() => readMetadata(disk, files), isExpected);
    if (isCompatible) chosen = combined;
  }
  return chosen;
}

function withRemainingVolumes(
  disk: Disk,
  call: CommandCall,
  copies: readonly KeptCopy[],
): CommandCall {
  const operands = [...new Set(copies.flatMap(remoteTarget))];
  const nodes = remainingNodes(disk, copies, itemAt(copies, 0).sources);
  return withOptions({ ...call, operands }, nodeOptions(nodes));
}

function countLocalNodes(disk: Disk, call: CommandCall): number {
  const inTargets = (call.operands ?? []).flatMap((target) => findUsedRoots(disk, target));
  return inTargets.length + valuesOf(call, '--node').length;
}

function givenCluster(call: CommandCall, targetPaths: readonly string[]): CommandCall {
  return {
    name: 'diagnose',
    operands: targetPaths.length > 0 ? (call.operands ?? []) : [],
    options: call.options?.filter(({ flag }) => INPUTS.includes(flag)) ?? [],
  };
}

function namesVolumes(call: CommandCall): boolean {
  return Boolean(call.operands?.length) || hasOption(call, '--node');
}

function remoteTarget({ host, directory }: KeptCopy): string[] {
  return host?.isRemote ? [`${host.name}:${logRootOfCopy(directory)}`] : [];
}

/**
 * Without metadata, a repair does not know that a deleted copy belongs on its node, and would report success.
 * So if the run's snapshot is gone or was piped, the command has a placeholder for it.
 */
function snapshotsToPutBack(disk: Disk, copy: KeptCopy): string[] {
  const { sources } = copy;
  const snapshots = recordedSnapshots(disk, sources);
  if (snapshots.length > 0) return snapshots;

  // A Raft directory is named after its node.
  const hadSnapshot = metadataInputsOf(copy).some((path) => !basename(path).includes('@'));
  const hasRaftState = findRaftDirectories(disk, existingNodes(disk, sources)).length > 0;
  return hadSnapshot && !hasRaftState ? [SNAPSHOT_PLACEHOLDER] : [];
}

/** The first input of a plan's run is the plan itself. */
function metadataInputsOf({ entry, sources }: KeptCopy): string[] {
  return sources?.metadata.slice(isPlanDirectory(basename(dirname(entry))) ? 1 : 0) ?? [];
}

function existingNodes(disk: Disk, sources: RunSources | null): NodeRoot[] {
  return recordedNodes(sources).filter(({ root }) => pathExists(disk, root));
}

/** The local nodes of the copies, and those of their peers that are still at their recorded paths. */
function remainingNodes(
  disk: Disk,
  copies: readonly KeptCopy[],
  sources: RunSources | null,
): NodeRoot[] {
  // The paths in the record of a remote entry are on other hosts.
  const recorded = copies.some(({ host }) => host?.isRemote) ? [] : recordedNodes(sources);
  // Hosts usually have their volumes at one path, which then belongs to only one of the plan's nodes here.
  const isUnique = ({ root }: NodeRoot): boolean =>
    recorded.filter((other) => other.root === root).length === 1;
  const peers = recorded.filter(
    (one) => isUnique(one) && orNull(() => isMounted(disk, one.root), isExpected),
  );

  const nodes = new Map(peers.map((one) => [one.node, one]));
  for (const { host, node, directory } of copies) {
    if (node === null || host?.isRemote || nodes.has(node)) continue;
    nodes.set(node, { node, root: logRootOfCopy(directory) });
  }
  return [...nodes.values()];
}

/** A quarantine contains backups, but not their copies. */
function isQuarantine(
  targetPath: string,
  restored: readonly Pick<Restoration, 'entry' | 'directory'>[],
): boolean {
  const path = join(targetPath, '/');
  return restored.some(({ entry, directory }) => entry.includes(path) && !directory.includes(path));
}

/** Returns no options unless all entries record the same nodes, and those are on this host. */
function recordedInputs(disk: Disk, restored: readonly Restoration[]): GivenOption[] {
  const runs = restored.map(({ entry }) =>
    // A plan records paths on other hosts.
    isPlanDirectory(basename(dirname(entry)))
      ? null
      : orNull(() => readManifest(disk, entry).run?.sources, isExpected),
  );
  const [sources] = runs;
  if (!sources || runs.some((run) => String(run?.replicas) !== String(sources.replicas))) return [];

  const nodes = existingNodes(disk, sources);
  const roots = new Set(nodes.map(({ root }) => root));
  if (roots.size === 0 || roots.size < sources.replicas.length) return [];
  return [...nodeOptions(nodes), ...optionsOf('--metadata', recordedSnapshots(disk, sources))];
}

function recordedNodes(sources: RunSources | null): NodeRoot[] {
  return (sources?.replicas ?? []).flatMap((replica) => {
    const [, node, root] = /^([^=/]+)=(.+)$/.exec(replica) ?? [];
    return node && root ? { node, root } : [];
  });
}

function nodeOptions(nodes: readonly NodeRoot[]): GivenOption[] {
  return optionsOf(
    '--node',
    nodes.map(({ node, root }) => `${node}=${shortPath(root)}`),
  );
}

/** The run's metadata, except for the Raft state on its volumes, which the next command finds by itself. */
function recordedSnapshots(disk: Disk, sources: RunSources | null): string[] {
  const nodes = existingNodes(disk, sources);
  const onVolumes = findRaftDirectories(disk, nodes).map((path) => resolve(path));
  // The record lists saved batches and plans with the metadata, and a file may be gone.
  const metadata = (sources?.metadata ?? []).filter(
    (path) =>
      !onVolumes.includes(path) &&
      !isPipePath(path) &&
      orNull(() => readMetadata(disk, [path]), isExpected),
  );
  return metadata.map(shortPath);
}

function shortPath(path: string): string {
  return path.startsWith(`${process.cwd()}/`) ? relative('.', path) : path;
}
