/* Builds the diagnosis that follows a restore. */
import { basename, dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import { isExpected, orNull } from '../../errors.js';
import { optionsOf, type CommandCall, type GivenOption } from '../../policy/common/command-call.js';
import {
  existingNodes,
  givenCluster,
  isQuarantine,
  namesVolumes,
  nodeOptions,
  recordedSnapshots,
} from './undone-cluster.js';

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

  const given = givenCluster(call, targetPaths, restored);
  const recorded = recordedInputs(disk, restored).filter(
    ({ flag }) => flag !== '--node' || !namesVolumes(given),
  );
  if (!namesVolumes(given) && recorded.length === 0) return null;
  return { ...given, options: [...recorded, ...(given.options ?? [])] };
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
