import { resolve } from 'node:path';
import { isNodeName } from '../../control-plane/copy-key.js';
import type { Disk } from '../../disk/disk.js';
import { InvalidInputError, isMissing } from '../../errors.js';
import { checkFormat } from '../copies/log-root.js';
import { requireOneCluster } from './one-cluster.js';
import { requireRootLevel } from './root-level.js';

/** One node's name and where its log root is mounted. */
export interface NodeRoot {
  readonly node: string;
  readonly root: string;
}

/** Parses `NAME=LOG_ROOT`. @throws InvalidInputError if it is no such pair. */
export function parseNodeRoot(text: string): NodeRoot {
  const equals = text.indexOf('=');
  const node = text.slice(0, Math.max(0, equals));
  const root = text.slice(equals + 1);
  if (!isNodeName(node) || root === '') {
    throw new InvalidInputError(
      `--node: expected NAME=LOG_ROOT, such as malachi@n1=/mnt/n1/data, found ${JSON.stringify(text)}`,
    );
  }
  return { node, root };
}

/** The node with its log root as its host sees it from any directory: absolute, links resolved where they can be. */
export function atRealRoot(disk: Disk, { node, root }: NodeRoot): NodeRoot {
  try {
    return { node, root: disk.realPath(root) };
  } catch {
    // What is wrong with it is told by whoever reads it.
    return { node, root: resolve(root) };
  }
}

export interface RootRules {
  /** Also take log roots whose `malachi.format` is not understood. */
  readonly ignoreFormat?: boolean;
  /** They are only looked at: a shard directory can stand for a log root, and clusters beside each other. */
  readonly onlyLooks?: boolean;
}

/**
 * Refuses what would make one copy look like two, or two like one: a name twice, or one directory under
 * two names, links resolved. Also a directory of another level, and roots of different clusters.
 *
 * @throws InvalidInputError for those, and for a root that is no directory.
 * @throws RefusedError `ECLUSTER`, and `EFORMAT` for a root in a format that is not understood, unless `ignoreFormat`.
 */
export function checkNodeRoots(
  disk: Disk,
  roots: readonly NodeRoot[],
  { ignoreFormat = false, onlyLooks = false }: RootRules = {},
): void {
  const names = new Set<string>();
  const byIdentity = new Map<string, NodeRoot>();
  for (const { node, root } of roots) {
    if (names.has(node)) {
      throw new InvalidInputError(
        `--node ${JSON.stringify(node)}: expected each name once, found it again`,
      );
    }
    names.add(node);
    const identity = directoryIdentity(disk, root);
    const other = byIdentity.get(identity);
    if (other) {
      throw new InvalidInputError(
        `--node ${JSON.stringify(node)}: expected a log root of its own, found ${root} to be the directory of ${JSON.stringify(other.node)}`,
      );
    }
    byIdentity.set(identity, { node, root });
    requireRootLevel(disk, root, onlyLooks);
    if (!ignoreFormat) checkFormat(disk, root);
  }
  if (roots.length > 1 && !onlyLooks) requireOneCluster(disk, roots);
}

function directoryIdentity(disk: Disk, root: string): string {
  try {
    const { kind, identity } = disk.stat(root);
    if (kind === 'directory') return identity;
  } catch (error) {
    // A root that cannot be reached is named once it is read, and stops no other.
    if (!isMissing(error)) return root;
    throw new InvalidInputError(`${root}: no such file or directory`, 'ENOENT');
  }
  throw new InvalidInputError(`${root}: expected a log root, a directory, found a file`);
}
