/* Targets on other hosts, written as for `scp`. */
import { isForeignUrl, maskCredentials } from '../../basics/urls.js';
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
 * @throws InvalidInputError for any URL but a valid SSH URL.
 */
export function remoteTargetOf(disk: Disk, text: string): RemoteTarget | null {
  requireNoUrl('target', text);
  if (!SCP_FORM.test(text) || text.startsWith('-') || pathExists(disk, text)) return null;
  return parseRemoteTarget(text);
}

/**
 * Refuses a URL before it can be taken for a path. `https://kit:secret@n1` would otherwise be a directory on the host
 * `https`, and its password would reach `ssh`, error messages and the history of runs.
 *
 * @param label the option or argument that has the text.
 * @throws InvalidInputError
 */
export function requireNoUrl(label: string, text: string): void {
  if (!isForeignUrl(text)) return;
  throw new InvalidInputError(
    `${label}: expected a path or a name, found the URL ${maskCredentials(text)}. ${urlAdvice(text)}`,
  );
}

function urlAdvice(url: string): string {
  if (/^(ssh|scp):/.test(url)) return 'Remove the password, and log in with an SSH key';
  if (/^https?:/i.test(url))
    return 'Download the file first. To save the metadata of a running node, run malachi metadata --url';
  return 'Write a local path without a scheme, and a volume on another host as HOST:/PATH';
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
