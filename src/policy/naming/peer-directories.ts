/* Chooses the name of a log directory that does not exist yet. */
import { basename, join } from 'node:path';
import { isLogDirectoryName } from '../../format/layout/volume-names.js';
import type { FoundVolume } from './name-volumes.js';

type Peer = Pick<FoundVolume, 'root' | 'directories'>;
type Volume = Peer & Pick<FoundVolume, 'path' | 'obstacle'>;

/**
 * Gives a volume without a log directory that of its peers. A node that is configured like them would not
 * find the `log/` that a plan had filled if they use `malachi_log/`. If the volume still has its Raft
 * directory, only the peers with a Raft directory of that name count.
 */
export function withPeerDirectory<T extends Volume>(volume: T, peers: readonly Peer[]): T {
  const { path, root, directories = [] } = volume;
  if (path === root || directories.some(isLogDirectoryName)) return volume;
  const names = peers
    .filter((peer) => directories.every((name) => peer.directories?.includes(name)))
    .map((peer) => basename(peer.root))
    .filter(isLogDirectoryName);
  const [name, rival] = new Set(names);
  if (name === undefined) return volume;
  if (rival === undefined) return { ...volume, root: join(path, name) };
  if (directories.length > 0) return volume;
  const obstacle = `${path}: cannot tell whether its node uses ${name}/ or ${rival}/, because the other volumes differ. Create that directory in it`;
  return { ...volume, obstacle: volume.obstacle ?? obstacle };
}
