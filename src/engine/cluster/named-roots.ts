import { basename, dirname, join, resolve } from 'node:path';
import { groupBy } from '../../basics/lists.js';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isMissing, unlessMissing } from '../../errors.js';
import { directoriesIn, looksLikeLogRoot } from '../copies/roots-below.js';
import type { NodeRoot } from './nodes.js';
import { LOG_DIRECTORY, nodeOfVolume } from './volumes.js';
import { findRaftDirectories } from '../raft/raft-sources.js';
import { orFault, pathsIn, readConfig } from '../raft/member-directory.js';

/**
 * Infers which node owns a log directory or volume. The volume's Raft directory names the node.
 * Without one, matches the metadata's nodes against the names of the directory and its parent,
 * then against the host name, and finally accepts a single-node cluster's only node.
 *
 * @returns `null` if the path is not a log directory.
 * @throws InvalidInputError if there is no unique match.
 */
export function namedRoot(
  disk: Disk,
  directory: string,
  snapshot: Pick<Snapshot, 'nodes'> | null,
  host: string,
): NodeRoot | null {
  const isLogRoot = looksLikeLogRoot(disk, directory);
  const owner = nodeOfVolume(disk, isLogRoot ? join(directory, '..') : directory);
  if (owner !== null)
    return { node: owner, root: isLogRoot ? directory : join(directory, LOG_DIRECTORY) };
  if (!isLogRoot) return volumeWithoutRaft(disk, directory, snapshot);
  if (!snapshot) return { node: `malachi@${host}`, root: directory };
  const nodes = [...snapshot.nodes].sort();
  const nodesNamed = (name: string): string[] =>
    nodes.filter((node) => shortName(node) === shortName(name));
  const path = disk.realPath(directory);
  const names = [basename(path), basename(dirname(path)), host];
  const candidates = [...names.map(nodesNamed), nodes];
  const node = candidates.find(({ length }) => length === 1)?.[0];
  if (node !== undefined) return { node, root: directory };
  throw new InvalidInputError(
    `${directory}: cannot determine which node owns this log directory: use --node NAME=${directory} instead, where NAME is one of ${nodes.join(', ')}`,
  );
}

/** A volume that has lost its Raft directory, or everything, is known only by its name. */
function volumeWithoutRaft(
  disk: Disk,
  volume: string,
  snapshot: Pick<Snapshot, 'nodes'> | null,
): NodeRoot | null {
  const root = join(volume, LOG_DIRECTORY);
  const children = unlessMissing(() => directoriesIn(disk, volume));
  const name = shortName(basename(resolve(volume))).replace(/^data-/, '');
  const [node, other] = [...(snapshot?.nodes ?? [])].filter((one) => shortName(one) === name);
  const isVolume = children?.every((path) => path === root || !looksLikeLogRoot(disk, path));
  return isVolume && node !== undefined && other === undefined ? { node, root } : null;
}

/** Reduces both `malachi@n1.example.org` and `n1.example.org` to `n1`. */
export function shortName(name: string): string {
  return name.slice(name.indexOf('@') + 1).replace(/\..*/s, '');
}

/**
 * Treats each volume or log directory inside `directory` as one node's. A volume's Raft directory
 * names its node. Otherwise subdirectory `n1` maps to the only node in the metadata with that name
 * or host. Such a node is included even if its directory is empty or unreadable, and the log
 * directory of a replaced volume may not exist yet.
 *
 * @throws InvalidInputError if `directory` is missing or contains no log directory.
 */
export function namedRootsBelow(
  disk: Disk,
  directory: string,
  snapshot: Pick<Snapshot, 'nodes'> | null,
  warn: (text: string) => void,
): NodeRoot[] {
  const paths = listDirectories(disk, directory);
  const areVolumes = paths.some(
    (path) => !looksLikeLogRoot(disk, path) && looksLikeLogRoot(disk, join(path, LOG_DIRECTORY)),
  );
  const nodes = [...(snapshot?.nodes ?? [])];
  const candidates = paths.map((path) => {
    const name = basename(path);
    const root = areVolumes && !looksLikeLogRoot(disk, path) ? join(path, LOG_DIRECTORY) : path;
    const namesakes = [
      nodes.filter((node) => node === name || node.endsWith(`@${name}`)),
      // Kubernetes names a claim `data-<pod>`.
      nodes.filter((node) => [name, name.replace(/^data-/, '')].includes(shortName(node))),
      nodes.filter((node) => node.startsWith(`${name}@`)),
    ];
    const namesake = namesakes.find(({ length }) => length === 1)?.[0];
    const owner = nodeOfVolume(disk, path);
    if (owner !== null && namesake !== undefined && owner !== namesake)
      warn(
        `Warning: ${path} is named after ${namesake}, but has the Raft directory of ${owner}. If ${namesake} uses this volume, it has no Raft state: name the volumes with --node.`,
      );
    return { name, owner, node: owner ?? namesake, root, isLogRoot: looksLikeLogRoot(disk, root) };
  });
  for (const [owner, [first, second]] of groupBy(candidates, (one) => one.owner)) {
    if (owner !== null && first && second)
      throw new InvalidInputError(
        `${directory}: expected one volume of ${owner}, found its Raft directory on ${first.name} and ${second.name}. Move the copy aside, or specify each node with --node NAME=LOG_DIR`,
      );
  }
  if (candidates.some(({ isLogRoot }) => isLogRoot)) {
    return candidates
      .filter(({ node, isLogRoot }) => isLogRoot || node !== undefined)
      .map(({ name, node = name, root }) => ({ node, root }));
  }
  throw new InvalidInputError(
    `${directory}: expected one log directory per node, found none. Specify each one with --node NAME=LOG_DIR`,
  );
}

function listDirectories(disk: Disk, directory: string): string[] {
  try {
    return directoriesIn(disk, directory);
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new InvalidInputError(`${directory}: no such file or directory`, 'ENOENT');
  }
}

/** Without metadata, the configuration files of the Raft members still name the nodes. */
export function configuredNodes(
  disk: Disk,
  directories: readonly string[],
): Pick<Snapshot, 'nodes'> | null {
  const voters = directories
    .flatMap((directory) => findRaftDirectories(disk, [], directory))
    .flatMap((path) => pathsIn(disk, path))
    .flatMap((home) => orFault(home, [], () => readConfig(disk, home).config.voters) ?? []);
  return voters.length > 0 ? { nodes: new Set(voters) } : null;
}
