/* Finds the cluster of a restore, from its targets or from the inputs of the undone run. */
import { join, relative, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RunSources } from '../../engine/quarantine/run-record.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { isExpected, orNull } from '../../errors.js';
import {
  HOST_FLAGS,
  isPipePath,
  optionsOf,
  type CommandCall,
  type GivenOption,
  hasOption,
} from '../../policy/commands/command-call.js';
import { diagnoseCall } from '../../policy/commands/diagnose-call.js';
import { inputsOf } from '../../policy/commands/next-calls.js';
import { nodeValue, splitNodeValue } from '../../policy/commands/node-value.js';

const INPUTS = ['--node', '--ignore-format', ...HOST_FLAGS];

/** The nodes and targets of the undo, without its quarantines. */
export function givenCluster(
  call: CommandCall,
  targetPaths: readonly string[],
  restored: readonly Pick<Restoration, 'entry' | 'directory'>[],
): CommandCall {
  const isTarget = (path: string | undefined) =>
    path !== undefined && !isQuarantine(path, restored);
  return diagnoseCall({
    targets: call.operands?.filter((_, at) => isTarget(targetPaths[at])) ?? [],
    options: inputsOf(call, INPUTS),
  });
}

export function namesVolumes(call: CommandCall): boolean {
  return Boolean(call.operands?.length) || hasOption(call, '--node');
}

export function existingNodes(disk: Disk, sources: RunSources | null): NodeRoot[] {
  return recordedNodes(sources).filter(({ root }) => pathExists(disk, root));
}

/** A quarantine contains backups, but not their copies. */
export function isQuarantine(
  targetPath: string,
  restored: readonly Pick<Restoration, 'entry' | 'directory'>[],
): boolean {
  const path = join(targetPath, '/');
  return restored.some(({ entry, directory }) => entry.includes(path) && !directory.includes(path));
}

export function recordedNodes(sources: RunSources | null): NodeRoot[] {
  return (sources?.replicas ?? []).flatMap((replica) => splitNodeValue(replica) ?? []);
}

export function nodeOptions(nodes: readonly NodeRoot[]): GivenOption[] {
  return optionsOf(
    '--node',
    nodes.map(({ node, root }) => nodeValue({ node, root: shortPath(root) })),
  );
}

/** The run's metadata, except for the Raft state on its volumes, which the next command finds by itself. */
export function recordedSnapshots(disk: Disk, sources: RunSources | null): string[] {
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
