/*
 * The cluster/ module validates the inputs that describe a cluster: node names, log directories and
 * metadata. It rejects mistakes that would make copies look missing or duplicated.
 */
import { resolve, basename, dirname } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError, isMissing, isStorageError, orNull } from '../../errors.js';
import { isShardName, isSegmentName } from '../../format/layout/names.js';
import { hasLogName, listingOf } from '../copies/find-volumes.js';
import { checkFormat, logRootOfCopy } from '../copies/log-root.js';
import { requireOneCluster } from './one-cluster.js';
import {
  hasSegments,
  logDirectoryOf,
  hasLogFiles,
  hasMarker,
} from '../../policy/volumes/classify-directory.js';
import { layoutOf } from '../../policy/volumes/layout.js';
import { splitNodeValue } from '../../policy/commands/node-value.js';

/** A node's name and the path of its log directory. */
export interface NodeRoot {
  readonly node: string;
  readonly root: string;
  /** The node's directories among the Raft directories that the operator has named. */
  readonly raftDirectories?: readonly string[] | undefined;
}

/** Parses `NAME=LOG_DIR`. @throws InvalidInputError if the text is malformed. */
export function parseNodeRoot(text: string): NodeRoot {
  const parts = splitNodeValue(text);
  if (!parts) {
    throw new InvalidInputError(
      `--node: expected NAME=LOG_DIR, such as malachi@n1=/mnt/n1/data, found ${JSON.stringify(text)}`,
    );
  }
  return parts;
}

/** Makes a node's log directory absolute, resolving symlinks if possible. */
export function atRealRoot(disk: Disk, { node, root }: NodeRoot): NodeRoot {
  try {
    return { node, root: disk.realPath(root) };
  } catch {
    // The error is reported when the directory is read.
    return { node, root: resolve(root) };
  }
}

/** What the nodes whose log directory is `realRoot` add to the search for a running node. */
export function walPathsAt(disk: Disk, realRoot: string, nodes: readonly NodeRoot[]) {
  const matching = nodes.filter((node) => atRealRoot(disk, node).root === realRoot);
  return {
    aliases: matching.map(({ root }) => root),
    raftDirectories: matching.flatMap(({ raftDirectories = [] }) => raftDirectories),
  };
}

export interface RootRules {
  /** Accept log directories with an unsupported `malachi.format`. */
  readonly ignoreFormat?: boolean;
  /** For read-only commands: also accept shard directories and a mix of clusters. */
  readonly onlyLooks?: boolean;
}

/**
 * Validates the nodes' log directories, so that every copy is counted exactly once.
 *
 * @throws InvalidInputError for a duplicate node name, one directory given for two nodes, a path
 *   that is not a directory, or a path above or below the log directory.
 * @throws RefusedError `ECLUSTER` for a mix of clusters, `EFORMAT` for an unsupported format.
 */
export function checkNodeRoots(
  disk: Disk,
  roots: readonly NodeRoot[],
  { ignoreFormat = false, onlyLooks = false }: RootRules = {},
): void {
  const byName = new Map<string, string>();
  const byIdentity = new Map<string, NodeRoot>();
  for (const { node, root } of roots) {
    if (byName.has(node)) {
      throw new InvalidInputError(
        `node ${JSON.stringify(node)}: expected each name once, found it for ${byName.get(node)} and ${root}`,
      );
    }
    byName.set(node, root);
    const identity = directoryIdentity(disk, root);
    const other = byIdentity.get(identity);
    if (other) {
      throw new InvalidInputError(
        `node ${JSON.stringify(node)}: expected a separate log directory, found that ${root} is also the directory of ${JSON.stringify(other.node)}`,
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
    // An inaccessible directory is reported when it is read, and must not block other nodes.
    if (!isMissing(error)) return root;
    const isOnVolume = hasLogName(root) && pathExists(disk, dirname(root));
    const advice = isOnVolume
      ? ". If it was renamed, restore its name. If the node's disk was replaced, run malachi diagnose on all volumes with --plan-out plan.json"
      : '';
    throw new InvalidInputError(`${root}: no such file or directory${advice}`, 'ENOENT');
  }
  throw new InvalidInputError(`${root}: expected a log directory, found a file`);
}

/**
 * Refuses a path above or below the real log directory, where every copy would look missing and be
 * recreated. An empty directory is accepted, because it may be a replaced disk.
 *
 * @param allowShards accept a shard directory, for read-only commands.
 * @throws InvalidInputError with the correct path.
 */
function requireRootLevel(disk: Disk, root: string, allowShards: boolean): void {
  // Storage errors are reported when the copies are read.
  const complaint = orNull(() => wrongLevel(disk, root, allowShards), isStorageError);
  if (complaint !== null) throw new InvalidInputError(complaint);
}

function wrongLevel(disk: Disk, root: string, allowShards: boolean): string | null {
  const realPath = disk.realPath(root);
  const directory = {
    ...listingOf(disk, root, disk.readDirectory(root)),
    name: basename(realPath),
  };
  const isShard = isShardName(directory.name) && !hasMarker(directory);
  if (isShard ? allowShards : logDirectoryOf(directory) === directory) return null;
  const { kind, volumes } = layoutOf(directory);
  const isCopy = kind === 'copy' && (isSegmentName(directory.name) || hasLogFiles(directory));
  if (isShard || isCopy) {
    // The parent of a symlink or of "." can only be derived from the resolved path.
    const logRoot = logRootOfCopy(basename(root) === directory.name ? root : realPath);
    return `${root} is a ${isShard ? 'shard' : 'segment'} directory, not a log directory: expected ${logRoot}`;
  }
  // The operator has named the directory, so its own segments are not taken for saved ones.
  const below = volumes.find(({ hasLog }) => hasLog);
  return below === undefined || (kind === 'parent' && hasSegments(directory))
    ? null
    : `${root}: expected the log directory of one node, found log directories in it, such as ${below.root.path}`;
}
