import { basename } from 'node:path';
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isMissing } from '../../errors.js';
import { directoriesIn, looksLikeLogRoot } from '../copies/roots-below.js';
import type { NodeRoot } from './nodes.js';

/**
 * Takes a log root for that of this host's node: the one of the metadata that is named as its directory or as the host is, or
 * the only one.
 *
 * @param host the name of this host.
 * @returns `null` if the directory is no log root.
 * @throws InvalidInputError if the metadata has several nodes, and none of them is that.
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
    `${directory}: expected to know whose log root it is: add --node NAME=${directory} instead, with one of ${nodes.join(', ')}`,
  );
}

/** Of `malachi@n1.example.org` as of the host `n1`. */
function shortName(name: string): string {
  return name.slice(name.indexOf('@') + 1).replace(/\..*/s, '');
}

/**
 * Takes the log roots in a directory as those of nodes that are named as their directories are: `n1` is the one node
 * of the metadata whose name is `n1` or ends in `@n1`, or else `n1` itself. Such a node takes part also where its directory
 * is empty or cannot be read: its volume may not be mounted.
 *
 * @throws InvalidInputError if there is no such directory, or no log root in it.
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
  throw new InvalidInputError(`${directory}: expected log roots in it, one a node, found none`);
}

function listDirectories(disk: Disk, directory: string): string[] {
  try {
    return directoriesIn(disk, directory);
  } catch (error) {
    if (!isMissing(error)) throw error;
    throw new InvalidInputError(`${directory}: no such file or directory`, 'ENOENT');
  }
}
