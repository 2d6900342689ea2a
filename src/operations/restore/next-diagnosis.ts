/* Builds the diagnosis that follows a restore, from its targets or from the inputs of the undone run. */
import { basename, dirname, join, relative, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { readMetadata } from '../../engine/cluster/metadata.js';
import { readManifest } from '../../engine/quarantine/quarantine-manifest.js';
import { isPlanDirectory } from '../../engine/quarantine/quarantine-name.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { isExpected, orNull } from '../../errors.js';
import {
  isPipePath,
  optionsOf,
  type CommandCall,
  type GivenOption,
  hasOption,
} from '../../policy/common/command-call.js';

const INPUTS = ['--node', '--metadata', '--ignore-format', '--sudo', '--remote-program'];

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
  const operands = targetPaths.length > 0 ? (call.operands ?? []) : [];
  if (targetPaths.some((path) => isQuarantine(path, restored))) return null;
  const hasNodes = operands.length > 0 || hasOption(call, '--node');
  const recorded = recordedInputs(disk, restored).filter(({ flag }) =>
    flag === '--node' ? !hasNodes : !hasOption(call, flag),
  );
  if (!hasNodes && recorded.length === 0) return null;
  const given = call.options?.filter(({ flag }) => INPUTS.includes(flag)) ?? [];
  return { name: 'diagnose', operands, options: [...recorded, ...given] };
}

/** A quarantine contains backups, but not their copies. */
function isQuarantine(targetPath: string, restored: readonly Restoration[]): boolean {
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
  const nodes = sources.replicas.flatMap((replica) => {
    const [, node, root] = /^([^=/]+)=(.+)$/.exec(replica) ?? [];
    return node && root && pathExists(disk, root) ? { node, root } : [];
  });
  const roots = new Set(nodes.map(({ root }) => root));
  if (roots.size === 0 || roots.size < sources.replicas.length) return [];
  const onVolumes = findRaftDirectories(disk, nodes).map((path) => resolve(path));
  // The record lists saved batches with the metadata, and a file may be gone.
  const metadata = sources.metadata.filter(
    (path) =>
      !onVolumes.includes(path) &&
      !isPipePath(path) &&
      orNull(() => readMetadata(disk, [path]), isExpected),
  );
  return [
    ...optionsOf(
      '--node',
      nodes.map(({ node, root }) => `${node}=${shortPath(root)}`),
    ),
    ...optionsOf('--metadata', metadata.map(shortPath)),
  ];
}

function shortPath(path: string): string {
  return path.startsWith(`${process.cwd()}/`) ? relative('.', path) : path;
}
