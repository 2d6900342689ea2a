/* Distinguishes a node's directory in `ra/` from copies of it and from directories of other names. */
import { basename, dirname, join, resolve } from 'node:path';
import type { RaftNode } from '../../control-plane/raft/node-state.js';
import type { Disk } from '../../disk/disk.js';
import { isStorageError, orNull } from '../../errors.js';
import { METADATA_MACHINE } from '../../format/raft/config.js';
import { orFault, readConfig } from './member-directory.js';

export interface NodeDirectories extends Pick<RaftNode, 'copies' | 'otherNames'> {
  readonly nodes: readonly string[];
}

/** Classifies the directories in `ra`. An unreadable directory has none. */
export function nodeDirectoriesIn(disk: Disk, ra: string): NodeDirectories {
  const paths = subdirectories(disk, ra).filter((path) => basename(path).includes('@'));
  if (paths.length < 2) return { nodes: paths, copies: [], otherNames: [] };
  const candidates = paths.map((path) => {
    const configs = subdirectories(disk, path).map((member) =>
      orFault(member, [], () => readConfig(disk, member).config),
    );
    return { path, name: basename(path), configs };
  });
  const names = candidates.map(({ name }) => name);
  const copies = candidates.filter(({ name, configs }) => {
    const owners = configs.flatMap((config) => config?.node ?? []);
    return !owners.includes(name) && owners.some((owner) => names.includes(owner));
  });
  const originals = candidates.filter((candidate) => !copies.includes(candidate));
  const voters = originals
    .flatMap(({ configs }) => configs)
    .flatMap((config) =>
      config?.machine === METADATA_MACHINE ? [config.node, ...config.voters] : [],
    );
  // A member whose configuration is unreadable may belong to a metadata group.
  const otherNames = originals.filter(
    ({ name, configs }) => voters.length > 0 && !voters.includes(name) && !configs.includes(null),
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

function subdirectories(disk: Disk, path: string): string[] {
  return (orNull(() => disk.readDirectory(path), isStorageError) ?? [])
    .flatMap(({ name, kind }) => (kind === 'file' ? [] : join(path, name)))
    .sort();
}
