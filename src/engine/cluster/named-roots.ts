import { basename } from 'node:path';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isMissing } from '../../errors.js';
import { directoriesIn, looksLikeLogRoot } from '../copies/roots-below.js';
import type { NodeRoot } from './nodes.js';

/**
 * Infers which node owns a log directory. Matches the metadata's nodes against the directory name,
 * then against the host name, and finally accepts a single-node cluster's only node.
 *
 * @returns `null` if the path is not a log directory.
 * @throws InvalidInputError if there is no unique match.
 */
export function namedRoot(
  disk: Disk,
  directory: string,
  snapshot: Snapshot | null,
  host: string,
): NodeRoot | null {
  if (!looksLikeLogRoot(disk, directory)) return null;
  if (!snapshot) return { node: `malachi@${host}`, root: directory };
  const nodes = [...snapshot.nodes].sort();
  const nodesNamed = (name: string): string[] =>
    nodes.filter((node) => shortName(node) === shortName(name));
  const candidates = [nodesNamed(basename(disk.realPath(directory))), nodesNamed(host), nodes];
  const node = candidates.find(({ length }) => length === 1)?.[0];
  if (node !== undefined) return { node, root: directory };
  throw new InvalidInputError(
    `${directory}: cannot determine which node owns this log directory: use --node NAME=${directory} instead, where NAME is one of ${nodes.join(', ')}`,
  );
}

/** Reduces both `malachi@n1.example.org` and `n1.example.org` to `n1`. */
function shortName(name: string): string {
  return name.slice(name.indexOf('@') + 1).replace(/\..*/s, '');
}

/**
 * Treats each log directory inside `directory` as one node's. Subdirectory `n1` maps to the only
 * node in the metadata named `n1` or `*@n1`, and otherwise to the name `n1`. A node in the metadata
 * is included even if its directory is empty or unreadable, since the volume may be unmounted.
 *
 * @throws InvalidInputError if `directory` is missing or contains no log directory.
 */
export function namedRootsBelow(
  disk: Disk,
  directory: string,
  snapshot: Snapshot | null,
): NodeRoot[] {
  const candidates = listDirectories(disk, directory).map((root) => {
    const name = basename(root);
    const namesakes = [...(snapshot?.nodes ?? [])].filter((node) => {
      return node === name || node.endsWith(`@${name}`);
    });
    const node = namesakes.length === 1 ? namesakes[0] : undefined;
    return { name, node, root, isLogRoot: looksLikeLogRoot(disk, root) };
  });
  if (candidates.some(({ isLogRoot }) => isLogRoot)) {
    return candidates
      .filter(({ node, isLogRoot }) => isLogRoot || node !== undefined)
      .map(({ name, node = name, root }) => ({ node, root }));
  }
  throw new InvalidInputError(`${directory}: expected one log directory per node, found none`);
}

function listDirectories(disk: Disk, directory: string): string[] {
  try {
    return directoriesIn(disk, directory);
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new InvalidInputError(`${directory}: no such file or directory`, 'ENOENT');
  }
}
