/* Guesses where the volumes of the nodes that were not given are, so that a command can name them. */
import { basename, dirname } from 'node:path';
import { hostOf } from '../commands/command-call.js';
import { isLogDirectoryName } from '../../format/layout/volume-names.js';

/** A node whose log directory is known. */
export interface KnownVolume {
  readonly node: string;
  readonly root: string;
}

/** Substitutes a node's name into the log directory of another node. */
export function likelyRoot(node: string, model: KnownVolume): string {
  const ownNames = directoryNames(node);
  const names = new Map(directoryNames(model.node).map((name, at) => [name, ownNames[at]]));
  return model.root
    .split('/')
    .map((name) => names.get(name) ?? name)
    .join('/');
}

/** The names that a node's directory may have. Kubernetes names a claim `data-<pod>`. */
function directoryNames(node: string): string[] {
  const [name = node, host = node] = node.split('@');
  const [shortHost = host] = host.split('.');
  return [name, shortHost, `data-${shortHost}`, host, node];
}

/** The directory that has `log/` and `ra/`, or else the log directory itself. */
export function volumePathOf(root: string): string {
  return isLogDirectoryName(basename(root)) ? dirname(root) : root;
}

/**
 * The `HOST:PATH` target of a node; `null` if its name has no host.
 *
 * @param destination the SSH destination of another node, whose user and port are repeated.
 */
export function hostTarget({ node, root }: KnownVolume, destination = ''): string | null {
  const host = hostOf(node);
  if (host === null) return null;
  const [, login = '', port = ''] = /^((?:ssh:\/\/)?(?:.*@)?).*?(:\d+)?$/.exec(destination) ?? [];
  return `${login}${host}${login.startsWith('ssh://') ? port : ''}:${volumePathOf(root)}`;
}
