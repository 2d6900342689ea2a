/* Finds the volumes that `--node NAME=DIR` refers to. DIR is a log directory or a volume, and may be in a target. */
import { dirname } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { describeTarget } from '../../engine/cluster/describe-target.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { hasLogName, kindAt, listingOf, logRootOn } from '../../engine/copies/find-volumes.js';
import { InvalidInputError, isExpected, orNull } from '../../errors.js';
import type { FoundVolume, TargetVolume } from '../../policy/naming/name-volumes.js';
import { withPeerDirectory } from '../../policy/naming/peer-directories.js';
import { localNodes, type Cluster } from './cluster.js';

/** Whether any local node is given by the path of its volume. */
export function namesVolume(disk: Disk, cluster: Cluster): boolean {
  return localNodes(cluster).some(({ root }) => isVolume(disk, root));
}

/**
 * Gives the volumes of local targets the names that the operator has chosen. A node that is given by its log
 * directory also settles which directory of the volume that is.
 *
 * @returns all volumes, and the nodes that are in no target.
 */
export function applyGivenNames(
  disk: Disk,
  found: readonly TargetVolume[],
  nodes: readonly NodeRoot[],
): { volumes: TargetVolume[]; others: NodeRoot[] } {
  const volumes = [...found];
  const others: NodeRoot[] = [];
  for (const entry of nodes) {
    const at = volumes.findIndex((one) => !one.givenName && isVolumeOf(disk, one, entry.root));
    if (at < 0) others.push(entry);
    else volumes[at] = withGivenName(disk, itemAt(volumes, at), entry);
  }
  return { volumes, others };
}

/** Beside a log directory with data, any other directory can be a backup that is given as a node of its own. */
function isVolumeOf(disk: Disk, { path, root, hasLog }: FoundVolume, directory: string): boolean {
  const logRoot = isVolume(disk, directory) ? logRootOn(disk, directory) : directory;
  return (
    isSamePath(disk, path, directory) ||
    isSamePath(disk, root, logRoot) ||
    (hasLog !== true && isSamePath(disk, path, dirname(directory)))
  );
}

function withGivenName(disk: Disk, volume: TargetVolume, { node, root }: NodeRoot): TargetVolume {
  const named = { ...volume, givenName: node };
  if (isSamePath(disk, volume.path, root) || isVolume(disk, root)) return named;

  const chosen = isSamePath(disk, volume.root, root) ? {} : { root, otherRoots: [] };
  return { ...named, ...chosen, isRootGiven: true, obstacle: null };
}

/**
 * Replaces the path of each volume with that of its log directory, which need not exist.
 *
 * An empty directory is a replaced disk. It counts as a volume if another node is given by its volume, or if the
 * volume of a target is beside it. A plan would otherwise write the segments where the node does not look.
 *
 * @param peers the volumes of the targets.
 * @throws InvalidInputError if the log directory of a volume is in doubt.
 */
export function withLogDirectories(
  disk: Disk,
  nodes: readonly NodeRoot[],
  peers: readonly TargetVolume[],
): NodeRoot[] {
  const describe = (path: string): FoundVolume => itemAt(describeTarget(disk, path), 0);
  const used = new Map(
    nodes.flatMap(({ root }) => (isVolume(disk, root) ? [[root, describe(root)]] : [])),
  );
  const isBesideVolume = (directory: string): boolean =>
    peers.some(
      ({ host, path, root }) =>
        host === null && path !== root && isSamePath(disk, dirname(path), dirname(directory)),
    );
  const blankAt = (path: string): FoundVolume | null => {
    if (hasLogName(path) || (used.size === 0 && !isBesideVolume(path))) return null;
    const volume = orNull(() => describe(path), isExpected);
    return volume?.isBlank && !volume.isDenied && volume.obstacle === null ? volume : null;
  };

  const withData = [...used.values(), ...peers].filter(({ hasLog }) => hasLog);
  return nodes.map((entry) => {
    const volume = used.get(entry.root) ?? blankAt(entry.root);
    if (!volume) return entry;

    const others = withData.filter((other) => other !== volume);
    const { root, obstacle } = withPeerDirectory(volume, [...nodes, ...others]);
    if (obstacle !== null) throw new InvalidInputError(obstacle);
    return { ...entry, root };
  });
}

/** The name spares most log directories a listing. */
function isVolume(disk: Disk, path: string): boolean {
  return !hasLogName(path) && kindAt(disk, path) === 'volume';
}

function isSamePath(disk: Disk, a: string, b: string): boolean {
  return listingOf(disk, a).realPath() === listingOf(disk, b).realPath();
}
