/* Compares the names of a volume's directories with those of its peers, so that a plan writes where the node will look. */
import { basename, dirname, join } from 'node:path';
import {
  isLogDirectoryName,
  RAFT_DIRECTORY_NAMES,
  TEMPLATE_PAIR,
} from '../../format/layout/volume-names.js';
import { isSameSeries } from './directory-names.js';
import type { FoundVolume } from './name-volumes.js';

/** A node that was given with `--node` has no `directories`. */
type Peer = Pick<FoundVolume, 'root' | 'directories'>;
type Volume = Peer & Pick<FoundVolume, 'path' | 'obstacle' | 'hasLog' | 'otherRoots'>;

/**
 * Gives a volume without a log directory that of its peers. A node that is configured like them would not
 * find the `log/` that a plan had filled if they use `malachi_log/`. Conflicting signs become an obstacle.
 *
 * @param peers the other volumes that have data.
 */
export function withPeerDirectory<T extends Volume>(volume: T, peers: readonly Peer[]): T {
  const { path, root, hasLog, directories = [], otherRoots = [] } = volume;
  if (path === root) return volume;
  const own = basename(root);
  const inDoubt = (reason: string): T => ({
    ...volume,
    obstacle:
      volume.obstacle ??
      `${path}: cannot tell whether its node uses log/ and ra/, or malachi_log/ and malachi_ra/, because ${reason}. Check the mounts. Then correct the names of the directories, or give the node's log directory as the target`,
  });
  if (
    otherRoots.some(
      (other) => other === join(path, basename(other)) && isLogDirectoryName(basename(other)),
    )
  )
    return inDoubt('its Raft state is in one pair, and its copies are in the other');
  if (hasLog) {
    // An empty log/ can be a mount point, beside the data of a start without configuration.
    const [usual, rival] = logNamesOf(peers);
    const isShadowed =
      usual === TEMPLATE_PAIR.log && !rival && own !== usual && directories.includes(usual);
    return isShadowed
      ? inDoubt(`the other volumes use ${usual}/, which has no copies here`)
      : volume;
  }
  // A volume that still has its Raft directory follows only the peers with one of that name.
  const raftNames = directories.filter((name) => RAFT_DIRECTORY_NAMES.includes(name));
  const names = logNamesOf(
    peers.filter((peer) => raftNames.every((name) => peer.directories?.includes(name) !== false)),
  );
  const [name, rival] = names;
  if (name === undefined || (names.includes(own) && directories.length > 0)) return volume;
  if (rival !== undefined) return inDoubt('it has neither, and the other volumes differ');
  if (directories.includes(own) && !directories.includes(name))
    return inDoubt(`it has an empty ${own}/, and the other volumes use ${name}/`);
  return { ...volume, root: join(path, name) };
}

function logNamesOf(peers: readonly Peer[]): string[] {
  return [...new Set(peers.map(({ root }) => basename(root)).filter(isLogDirectoryName))];
}

/** The names of a node's two directories. */
export interface DirectoryNames {
  readonly log: string;
  readonly raft: string;
  /** `false` if `raft` is only a default, because the volume has neither Raft directory, or two empty ones. */
  readonly isKnown: boolean;
}

/**
 * A rebuild creates the Raft directory that is paired with the log directory, unless the peers mix the
 * names: with `log/` and `malachi_ra/` on n1 and n2, n3 would not find a new `ra/`.
 */
export function raftNameFor(own: DirectoryNames, peers: readonly DirectoryNames[]): string {
  const names = peers
    .filter(({ log, isKnown }) => isKnown && log === own.log)
    .map(({ raft }) => raft)
    .filter((name) => RAFT_DIRECTORY_NAMES.includes(name));
  return own.isKnown || names.includes(own.raft) ? own.raft : (names[0] ?? own.raft);
}

/**
 * Decides what a `--node` directory without segments is, beside nodes that are given by their volumes. A wrong
 * guess would make a plan write the segments where the node does not look, so an unclear case is `either`.
 * Example: beside the volumes `/mnt/n1` and `/mnt/n2`, `/mnt/n3` is a volume, but `/mnt/n3-log` can be either.
 *
 * @param volumes real paths, like that of the directory.
 */
export function roleOfEmptyDirectory(
  { path, hasRaft }: { readonly path: string; readonly hasRaft: boolean },
  volumes: Readonly<Record<'ofTargets' | 'ofNodes', readonly string[]>>,
): 'volume' | 'log' | 'either' {
  const { ofTargets, ofNodes } = volumes;
  if (hasRaft || [...ofTargets, ...ofNodes].some((other) => isSameSeries(path, other)))
    return 'volume';

  const isBesideTarget = ofTargets.some((other) => dirname(other) === dirname(path));
  return isBesideTarget || ofNodes.length > 0 ? 'either' : 'log';
}
