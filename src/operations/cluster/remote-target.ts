/* Targets on other hosts, written as for `scp`. */
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { InvalidInputError } from '../../errors.js';
import { percentDecoded } from '../../remote/transport/host-command.js';

export interface RemoteTarget {
  /** As the operator typed it. */
  readonly text: string;
  /** The destination for `ssh`; a URL if it has a port. */
  readonly ssh: string;
  /** The host's name or address alone. */
  readonly host: string;
  readonly path: string;
}

/** The user ends at the last `@`. Brackets allow colons in the host. */
const LOGIN = String.raw`(?:(?<user>[^/:]+)@)?(?:\[(?<bracketed>[^/@\s[\]]+)\]|(?<name>[^/:@\s[]+))`;
/** A colon before the first slash separates the host. */
const SCP_FORM = new RegExp(`^${LOGIN}:(?<path>.*)$`, 's');
/** Results name a remote file `DESTINATION:PATH`, so a colon may also follow the port. */
const URL_FORM = new RegExp(
  String.raw`^(?<scheme>ssh|scp)://${LOGIN}(?::(?<port>\d+))?(?::(?<verbatim>.*)|(?<path>/.*))?$`,
  's',
);
const MAX_PORT = 65535;

/**
 * Returns `null` for a local path. A local path that exists takes precedence.
 *
 * @throws InvalidInputError for a malformed URL.
 */
export function remoteTargetOf(disk: Disk, text: string): RemoteTarget | null {
  if (!SCP_FORM.test(text) || text.startsWith('-') || pathExists(disk, text)) return null;
  return parseRemoteTarget(text);
}

/** @throws InvalidInputError for a malformed URL. */
export function parseRemoteTarget(text: string): RemoteTarget | null {
  if (/^(ssh|scp):\/\//.test(text)) return parseUrl(text);
  const { user, bracketed, name, path } = SCP_FORM.exec(text)?.groups ?? {};
  const host = bracketed ?? name;
  if (host === undefined || path === undefined) return null;
  return { text, ssh: withUser(user, host), host, path: fromHome(path) };
}

function parseUrl(text: string): RemoteTarget {
  const groups = URL_FORM.exec(text)?.groups ?? {};
  const { scheme, user, bracketed, name, port, verbatim, path } = groups;
  const host = bracketed?.replace('%25', '%') ?? name;
  const hasBadPort =
    port === undefined ? verbatim !== undefined : Number(port) < 1 || Number(port) > MAX_PORT;
  if (host === undefined || hasBadPort || (scheme === 'ssh' && (verbatim ?? path) === undefined))
    throw new InvalidInputError(
      `${text}: expected ssh://[USER@]HOST[:PORT]/PATH, with a port from 1 to ${MAX_PORT}`,
    );
  const login = user === undefined ? undefined : percentDecoded(user);
  const authority = host.includes(':') ? `[${host}]` : host;
  // ssh ends the user of a URL at the first `@`.
  const ssh =
    port === undefined
      ? withUser(login, host)
      : `ssh://${withUser(login && encodeURIComponent(login), authority)}:${port}`;
  // For scp, the first slash only ends the host: the path starts in the home directory.
  const decoded = path === undefined ? '.' : percentDecoded(path).slice(scheme === 'scp' ? 1 : 0);
  return { text, ssh, host, path: fromHome(verbatim ?? decoded) };
}

/** Stands in for the node's name until that is known. A node name has no slash. */
export function labelOf({ ssh, host }: RemoteTarget): string {
  return ssh.includes('/') ? host : ssh;
}

function withUser(user: string | undefined, host: string): string {
  return user === undefined ? host : `${user}@${host}`;
}

/** The agent starts in the home directory. */
function fromHome(path: string): string {
  return path.replace(/^~(\/+|$)/, '') || '.';
}
