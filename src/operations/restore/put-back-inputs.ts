/* Chooses the nodes, the metadata and the quarantine for the put-back after a restore of entries. */
import { basename, dirname } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { findUsedRoots } from '../../engine/cluster/volumes.js';
import { isMounted, logRootOfCopy } from '../../engine/copies/log-root.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import type { RunSources } from '../../engine/quarantine/run-record.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { isExpected, orNull } from '../../errors.js';
import type { Candidate } from '../../policy/commands/candidate.js';
import {
  optionsOf,
  type CommandCall,
  type GivenOption,
  valuesOf,
  withOptions,
  type Command,
} from '../../policy/commands/command-call.js';
import { putBackLocally, putBackWithPlan, type KeptEntry, putBackOffer } from './put-back.js';
import {
  existingNodes,
  givenCluster,
  isQuarantine,
  namesVolumes,
  nodeOptions,
  recordedNodes,
  recordedSnapshots,
} from './undone-cluster.js';

/** Stands for a snapshot that is gone, or was piped. */
const SNAPSHOT_PLACEHOLDER = 'SNAPSHOT';

export interface KeptCopy extends KeptEntry {
  readonly node: string | null;
  /** The inputs of the run that made the entry. */
  readonly sources: RunSources | null;
}

export interface PutBack {
  /** `undefined` if no record was backed up. */
  readonly advice: Candidate | undefined;
  /** A command has fewer nodes than the undone run. Their Raft state alone may be outdated, which stops a repair. */
  readonly lacksPeers: boolean;
}

/**
 * Returns the commands that put the removed records back. Unlike the diagnosis, they are needed most if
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
  const given = givenCluster(call, targetPaths, kept);
  const overrides = call.options?.filter(({ flag }) => flag === '--assume-stopped') ?? [];
  // One quarantine can have the runs of several clusters, such as a rehearsal and the real repair.
  const clusterOf = ({ sources }: KeptCopy) =>
    namesVolumes(given) ? '' : String(sources?.replicas);

  const commands: Command[] = [];
  let lacksPeers = false;
  for (const copies of Map.groupBy(kept, clusterOf).values()) {
    const volumes = namesVolumes(given) ? given : withRemainingVolumes(disk, given, copies);
    const diagnosisOf = (group: readonly KeptCopy[]) =>
      withOptions(volumes, optionsOf('--metadata', snapshotsOfRuns(disk, group)));

    if (isRemote) {
      // A plan covers every segment, so it needs all the snapshots at once.
      const applying = [...remoteQuarantine(call, targetPaths, copies), ...overrides];
      commands.push(
        ...putBackWithPlan(disk, copies, diagnosisOf(copies), { planning: [], applying }),
      );
      continue;
    }

    for (const group of groupByMetadata(copies)) {
      commands.push(putBackLocally(disk, group, diagnosisOf(group), overrides));
    }
    const nodesOfRun = recordedNodes(itemAt(copies, 0).sources);
    lacksPeers ||= countLocalNodes(disk, volumes) < nodesOfRun.length;
  }
  return { advice: commands.length > 0 ? putBackOffer(commands) : undefined, lacksPeers };
}

/**
 * Each run may have had its own snapshot, such as one of a single topic, and then gets its own command.
 * Runs that changed the same segment stay together, because the segment may need all its entries at once.
 */
function groupByMetadata(copies: readonly KeptCopy[]): KeptCopy[][] {
  const byMetadata = Map.groupBy(copies, metadataKey);
  const bySegment = Map.groupBy(copies, ({ segment }) => segment);

  const groups: KeptCopy[][] = [];
  for (const first of [...byMetadata.keys()]) {
    const group: KeptCopy[] = [];
    const keys = new Set([first]);
    // The loop also visits the keys that it adds. Whatever it has used is deleted, so that it is used once.
    for (const key of keys) {
      for (const copy of byMetadata.get(key) ?? []) {
        group.push(copy);
        for (const other of bySegment.get(copy.segment) ?? []) keys.add(metadataKey(other));
        bySegment.delete(copy.segment);
      }
      byMetadata.delete(key);
    }
    if (group.length > 0) groups.push(group);
  }
  return groups;
}

function metadataKey(copy: KeptCopy): string {
  return String(metadataInputsOf(copy));
}

/** The `--metadata` for the runs of these copies. Empty if one of them used the Raft state, which has every topic. */
function snapshotsOfRuns(disk: Disk, copies: readonly KeptCopy[]): string[] {
  const newestFirst = copies.toSorted((a, b) => b.runId.localeCompare(a.runId));
  const runs = [...Map.groupBy(newestFirst, metadataKey).values()].map((group) => itemAt(group, 0));
  const byRun = runs.map((copy) => snapshotsToPutBack(disk, copy));

  const usesRaftState = runs.some(
    ({ sources }, at) => itemAt(byRun, at).length === 0 && hasRaftState(disk, sources),
  );
  return usesRaftState ? [] : compatibleSnapshots(disk, byRun);
}

/** The undo's `--quarantine`, or else the path of its operands, if they are quarantines at one path. */
function remoteQuarantine(
  call: CommandCall,
  targetPaths: readonly string[],
  copies: readonly KeptCopy[],
): GivenOption[] {
  const given = call.options?.filter(({ flag }) => flag === '--quarantine') ?? [];
  if (given.length > 0) return given;

  const paths = new Set(targetPaths.filter((path) => isQuarantine(path, copies)));
  return optionsOf('--quarantine', paths.size === 1 ? paths : []);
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
  return hadSnapshot && !hasRaftState(disk, sources) ? [SNAPSHOT_PLACEHOLDER] : [];
}

function hasRaftState(disk: Disk, sources: RunSources | null): boolean {
  return findRaftDirectories(disk, existingNodes(disk, sources)).length > 0;
}

/** The first input of a plan's run is the plan itself. */
function metadataInputsOf({ entry, sources }: KeptCopy): string[] {
  return sources?.metadata.slice(isPlanDirectory(basename(dirname(entry))) ? 1 : 0) ?? [];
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
