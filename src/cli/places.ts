/* The operands of commands that take paths instead of nodes. Each may be `[USER@]HOST:PATH`. */
import { resolve } from 'node:path';
import { pathExists } from '../disk/durable.js';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import type { RemoteTarget } from '../operations/hosts/locate-nodes.js';
import type { Place } from '../operations/hosts/places.js';
import type { Controller } from '../remote/transport/host.js';
import type { RenderCall } from '../output/salvage-line.js';
import type { Context } from './context.js';
import type { ProgressOptions } from './options/common.js';
import type { HostOptions } from './options/hosts.js';
import { InvalidInputError } from '../errors.js';
import { renderCommand } from '../policy/common/command-call.js';

/** As for `scp`, a colon before the first slash separates the host. */
const REMOTE_TARGET = /^((?:[^/:@\s]+@)?(?:\[[\da-f:]+\]|[^/:@\s[]+)):(.*)$/is;

/** Returns `null` for a local path. A local path that exists takes precedence. */
export function remoteTargetOf({ disk }: Context, text: string): RemoteTarget | null {
  const [, host, path] = REMOTE_TARGET.exec(text) ?? [];
  if (host === undefined || path === undefined || host.startsWith('-')) return null;
  if (pathExists(disk, text)) return null;
  return { text, ssh: host.replace(/[[\]]/g, ''), path: path === '' ? '.' : path };
}

export function hasRemotePath(context: Context, operands: readonly string[]): boolean {
  return context.hosts.size > 0 || operands.some((text) => remoteTargetOf(context, text));
}

export interface PlaceOptions extends HostOptions, ProgressOptions {
  readonly nodes: readonly NodeRoot[];
}

interface OpenPlaces {
  readonly controller: Controller;
  readonly places: readonly Place[];
  readonly render: RenderCall;
}

export function requirePaths(
  command: string,
  operands: readonly string[],
  nodes: readonly NodeRoot[],
): void {
  if (operands.length + nodes.length === 0)
    throw new InvalidInputError(`missing required argument 'path' (see: malachi help ${command})`);
}

/** The places of the operands, and then those of the nodes. */
export async function openPlaces(
  context: Context,
  options: PlaceOptions,
  operands: readonly string[],
): Promise<OpenPlaces> {
  const { commandOnHost } = await import('../operations/hosts/places.js');
  const { controllerOf } = await import('./remote/controller.js');
  const { openHosts, sshAccess } = await import('../remote/transport/hosts.js');
  const controller = controllerOf(context, options);
  const ofOperands = [...new Set(operands)].flatMap((text) => {
    const target = remoteTargetOf(context, text);
    return openHosts(controller, {
      nodes: [{ node: target?.ssh ?? 'localhost', root: target?.path ?? text }],
      hosts: new Map(target ? [[target.ssh, sshAccess(target.ssh)]] : []),
      ignoreFormat: true,
    });
  });
  const { nodes } = options;
  const ofNodes = openHosts(controller, { nodes, hosts: context.hosts, ignoreFormat: true });
  const places = [...ofOperands, ...ofNodes].map((host) => ({ host }));
  return { controller, places, render: (call) => renderCommand(commandOnHost(places, call)) };
}

/** Where `--quarantine` or the cluster file puts the backups of local and of remote nodes. */
export function quarantineLocations(context: Context, path: string) {
  return { local: resolve(path), remote: context.remoteQuarantine ?? path };
}
