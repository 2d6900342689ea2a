/* Builds the diagnosis that follows a restore. */
import { basename, dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import type { RunSources } from '../../engine/quarantine/run-record.js';
import {
  optionsOf,
  type CommandCall,
  type GivenOption,
} from '../../policy/commands/command-call.js';
import type { KeptCopy } from './put-back-inputs.js';
import {
  existingNodes,
  givenCluster,
  isQuarantine,
  namesVolumes,
  nodeOptions,
  recordedSnapshots,
} from './undone-cluster.js';

/**
 * @param restored the entries that have changed a copy.
 * @param targetPaths if the operands of `call` may be volumes, the path of each on its host. Empty if they are quarantines or entries.
 * @returns `null` if the volumes are unknown.
 */
export function diagnosisAfterRestore(
  disk: Disk,
  call: CommandCall,
  restored: readonly KeptCopy[],
  targetPaths: readonly string[],
): CommandCall | null {
  if (targetPaths.some((path) => isQuarantine(path, restored))) return null;

  const given = givenCluster(call, targetPaths, restored);
  const sources = commonSources(restored);
  const nodes = namesVolumes(given) ? [] : recordedVolumes(disk, sources);
  if (!namesVolumes(given) && nodes.length === 0) return null;

  const snapshots = optionsOf('--metadata', recordedSnapshots(disk, sources));
  return { ...given, options: [...nodes, ...snapshots, ...(given.options ?? [])] };
}

/** `null` unless all entries record the same nodes. */
function commonSources(restored: readonly KeptCopy[]): RunSources | null {
  const runs = restored.map(({ entry, sources }) =>
    // A plan records paths on other hosts.
    isPlanDirectory(basename(dirname(entry))) ? null : sources,
  );
  const [first = null] = runs;
  return runs.every((run) => String(run?.replicas) === String(first?.replicas)) ? first : null;
}

/** Returns no options unless all nodes of the run are on this host. */
function recordedVolumes(disk: Disk, sources: RunSources | null): GivenOption[] {
  const nodes = existingNodes(disk, sources);
  const roots = new Set(nodes.map(({ root }) => root));
  return roots.size === sources?.replicas.length ? nodeOptions(nodes) : [];
}
