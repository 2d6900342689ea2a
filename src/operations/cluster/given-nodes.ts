/* Finds the volumes that `--node NAME=DIR` refers to. DIR is a log directory or a volume, and may be in a target. */
import { basename, dirname } from 'node:path';
import { itemAt } from '../../basics/lists.js';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { describeTarget } from '../../engine/cluster/describe-target.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { hasLogName, kindAt, listingOf, logRootOn } from '../../engine/copies/find-volumes.js';
import { InvalidInputError, isExpected, orNull } from '../../errors.js';
import { isNamedLikeBackup } from '../../policy/volumes/classify-directory.js';
import type { FoundVolume, TargetVolume } from '../../policy/volumes/name-volumes.js';
import { withPeerDirectory, roleOfEmptyDirectory } from '../../policy/volumes/peer-directories.js';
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
    const at = volumes.findIndex((one) => !one.givenName && isVolumeOf(disk, one, entry));
    if (at < 0) others.push(entry);
    else volumes[at] = withGivenName(disk, itemAt(volumes, at), entry);
  }
  return { volumes, others };
}

function isVolumeOf(disk: Disk, volume: FoundVolume, { node, root: directory }: NodeRoot): boolean {
  const { path, root, hasLog, owner } = volume;
  const logRoot = isVolume(disk, directory) ? logRootOn(disk, directory) : directory;
  if (isSamePath(disk, path, directory) || isSamePath(disk, root, logRoot)) return true;

  // Another directory of the volume is its log directory under another name, or a backup that is given as a node.
  const mayBeLog =
    owner === null ? !isNamedLikeBackup({ name: basename(directory) }) : owner === node;
  return hasLog !== true && mayBeLog && isSamePath(disk, path, dirname(directory));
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
 * @param peers the volumes of the targets.
 * @throws InvalidInputError if a directory can be either, or the log directory of a volume is in doubt.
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
  const ofTargets = peers.filter(({ host, path, root }) => host === null && path !== root);
  const otherVolumes = {
    ofTargets: ofTargets.map(({ path }) => realPathOf(disk, path)),
    ofNodes: [...used.keys()].map((path) => realPathOf(disk, path)),
  };

  const withoutLog = (path: string): FoundVolume | null => {
    const realPath = realPathOf(disk, path);
    if (hasLogName(path) || hasLogName(realPath) || ofTargets.length + used.size === 0) return null;

    if (!pathExists(disk, path)) {
      const role = roleOfEmptyDirectory({ path: realPath, hasRaft: false }, otherVolumes);
      if (role === 'log') return null;
      throw new InvalidInputError(missingText(path), 'ENOENT');
    }

    const volume = orNull(() => describe(path), isExpected);
    const hasRaft = kindAt(disk, path) === 'volume';
    if (!volume || volume.isDenied || !(hasRaft || (volume.isBlank && !volume.obstacle)))
      return null;

    const role = roleOfEmptyDirectory({ path: realPath, hasRaft }, otherVolumes);
    if (role === 'either') throw new InvalidInputError(eitherText(path));
    return role === 'volume' ? volume : null;
  };

  const withData = [...used.values(), ...peers].filter(({ hasLog }) => hasLog);
  return nodes.map((entry) => {
    const volume = used.get(entry.root) ?? withoutLog(entry.root);
    if (!volume) return entry;

    const others = withData.filter((other) => other !== volume);
    const { root, obstacle } = withPeerDirectory(volume, [...nodes, ...others]);
    if (obstacle !== null) throw new InvalidInputError(obstacle);
    return { ...entry, root };
  });
}

function missingText(path: string): string {
  return `${path}: no such directory. If it is a volume, mount or create it, and add it to the targets. If it is a log directory, give every node with --node and its log directory`;
}

function eitherText(path: string): string {
  return `${path}: cannot tell whether this empty directory is a volume or a log directory. If it is a volume, add it to the targets. Otherwise give every node with --node and its log directory`;
}

/** Whether a directory has a log directory in it. The name spares most log directories a listing. */
function isVolume(disk: Disk, path: string): boolean {
  return (
    !hasLogName(path) && kindAt(disk, path) === 'volume' && pathExists(disk, logRootOn(disk, path))
  );
}

function isSamePath(disk: Disk, a: string, b: string): boolean {
  return realPathOf(disk, a) === realPathOf(disk, b);
}

function realPathOf(disk: Disk, path: string): string {
  return listingOf(disk, path).realPath();
}
