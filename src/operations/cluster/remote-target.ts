/* Targets on other hosts, written as for `scp`. */
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';

export interface RemoteTarget {
  /** As the operator typed it. */
  readonly text: string;
  /** The destination for `ssh`. */
  readonly ssh: string;
  /** The host's name or address alone. */
  readonly host: string;
  readonly path: string;
}

/** As for `scp`, a colon before the first slash separates the host. */
const REMOTE_TARGET = /^((?:[^/:@\s]+@)?(?:\[[\da-f:]+\]|[^/:@\s[]+)):(.*)$/is;

/** Returns `null` for a local path. A local path that exists takes precedence. */
export function remoteTargetOf(disk: Disk, text: string): RemoteTarget | null {
  const [, destination, path] = REMOTE_TARGET.exec(text) ?? [];
  if (destination === undefined || path === undefined || destination.startsWith('-')) return null;
  if (pathExists(disk, text)) return null;
  const ssh = destination.replace(/[[\]]/g, '');
  return { text, ssh, host: ssh.slice(ssh.lastIndexOf('@') + 1), path: path === '' ? '.' : path };
}
