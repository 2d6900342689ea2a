/* Distinguishes a node's directory in `ra/` from copies of it and from directories of other names. */
import { basename, dirname, join, resolve } from 'node:path';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { isExpected, isStorageError, orNull } from '../../errors.js';
import { METADATA_MACHINE } from '../../format/raft/config.js';
import { USERS_GROUP, storesTopics, uidPrefix } from '../../format/raft/groups.js';
import { orFault, readConfig } from './member-directory.js';
import type { RaftSibling } from '../../policy/raft/merge/rename-nodes.js';
import { digestOf } from '../quarantine/file-pieces.js';
import { registeredGroups } from './node-tables.js';
import { digestAt } from './raft-tree.js';

export interface NodeDirectories extends Pick<RaftNode, 'copies' | 'otherNames'> {
  readonly nodes: readonly string[];
}

/** Classifies the directories in `ra`. An unreadable directory has none. */
export function nodeDirectoriesIn(disk: Disk, ra: string): NodeDirectories {
  const paths = subdirectories(disk, ra).filter((path) => basename(path).includes('@'));
  if (paths.length < 2) return { nodes: paths, copies: [], otherNames: [] };
  const candidates = paths.map((path) => ({
    path,
    name: basename(path),
    members: membersIn(disk, path),
  }));
  const names = candidates.map(({ name }) => name);
  const copies = candidates.filter(({ name, members }) => {
    const owners = members.flatMap(({ config }) => config?.node ?? []);
    return !owners.includes(name) && owners.some((owner) => names.includes(owner));
  });
  const originals = candidates.filter((candidate) => !copies.includes(candidate));
  const voters = originals
    .flatMap(({ members }) => members)
    .flatMap(({ config }) =>
      config?.machine === METADATA_MACHINE ? [config.node, ...config.voters] : [],
    );
  const withMetadata = originals.filter(({ members }) => mayHaveMetadata(members));
  const otherNames = originals.filter(
    (one) => withMetadata.length > 0 && !withMetadata.includes(one) && !voters.includes(one.name),
  );
  const pathsOf = (list: typeof candidates): string[] => list.map(({ path }) => path);
  return {
    nodes: pathsOf(originals.filter((candidate) => !otherNames.includes(candidate))),
    copies: pathsOf(copies),
    otherNames: pathsOf(otherNames),
  };
}

export function siblingsOf(disk: Disk, directory: string): Omit<NodeDirectories, 'nodes'> {
  const { nodes, copies, otherNames } = nodeDirectoriesIn(disk, dirname(directory));
  const isOnly = nodes.length === 1 && resolve(String(nodes[0])) === resolve(directory);
  return isOnly ? { copies, otherNames } : { copies: [], otherNames: [] };
}

/** Describes the other nodes' directories beside `directory`, which need not exist. */
export function describeSiblings(disk: Disk, directory: string): RaftSibling[] {
  const { nodes, copies, otherNames } = nodeDirectoriesIn(disk, dirname(directory));
  const paths = [...nodes, ...copies, ...otherNames].filter((path) => path !== directory);
  return paths.sort().map((path) => {
    const hasMetadata = mayHaveMetadata(membersIn(disk, path));
    return {
      name: basename(path),
      digest: orNull(() => digestAt(disk, path), isExpected),
      kind: copies.includes(path) ? 'copy' : hasMetadata ? 'metadata' : 'failed_start',
    };
  });
}

/** Whether `ra` has the metadata under any node's name. The directory of a failed start has none. */
export function hasMetadataIn(disk: Disk, ra: string): boolean {
  return nodeDirectoriesIn(disk, ra).nodes.some((path) => mayHaveMetadata(membersIn(disk, path)));
}

/** Stands for a node in the names of the directories that a plan swaps in and out of `ra/`. */
export function swapMark(node: string): string {
  return digestOf(Buffer.from(node)).slice(0, 8);
}

/** The uids of the members in `ra`, and the `swapMark` of a node whose plan was interrupted. */
export function marksIn(disk: Disk, ra: string): string[] {
  return subdirectories(disk, ra).flatMap(
    (path) =>
      /^\.malachi-(?:new|old)-(\w+)/.exec(basename(path))?.[1] ??
      (basename(path).includes('@') ? subdirectories(disk, path).map((one) => basename(one)) : []),
  );
}

/** The members in a node's directory, and the node that those with topics belong to. */
export function describeMembers(disk: Disk, directory: string) {
  const members = membersIn(disk, directory);
  const owner = members.find(({ config }) => config?.machine === METADATA_MACHINE)?.config?.node;
  return { uids: members.map(({ uid }) => uid), owner: owner ?? null };
}

/**
 * If a member's configuration is unreadable, its row in `names.dets` decides, and else its uid: all groups
 * without topics share a uid prefix. A metadata group can have that prefix too.
 */
function mayHaveMetadata(members: ReturnType<typeof membersIn>): boolean {
  return members.some(({ uid, config, group }) =>
    config
      ? config.machine === METADATA_MACHINE
      : (group !== undefined && storesTopics(group)) || !uid.startsWith(uidPrefix(USERS_GROUP)),
  );
}

function membersIn(disk: Disk, directory: string) {
  return subdirectories(disk, directory).map((member) => {
    const uid = basename(member);
    const config = orFault(member, [], () => readConfig(disk, member).config);
    return { uid, config, group: config ? undefined : registeredGroups(disk, directory).get(uid) };
  });
}

function subdirectories(disk: Disk, path: string): string[] {
  return (orNull(() => disk.readDirectory(path), isStorageError) ?? [])
    .flatMap(({ name, kind }) => (kind === 'file' ? [] : join(path, name)))
    .sort();
}
