/* The operands of commands that take paths instead of nodes. Each may be `[USER@]HOST:PATH`. */
import { resolve } from 'node:path';
import type { NodeRoot } from '../engine/cluster/nodes.js';
import type { Place } from '../operations/hosts/places.js';
import type { Controller } from '../remote/transport/host.js';
import type { OnHost } from '../output/salvage-call.js';
import type { Context } from './context.js';
import type { ProgressOptions } from './options/common.js';
import type { HostOptions } from './options/hosts.js';
import { InvalidInputError } from '../errors.js';
import { isRemote, type Cluster } from '../operations/cluster/cluster.js';
import { labelOf, remoteTargetOf } from '../operations/cluster/remote-target.js';

export function hasRemotePath(
  { disk }: Context,
  cluster: Cluster,
  operands: readonly string[],
): boolean {
  return isRemote(cluster) || operands.some((text) => remoteTargetOf(disk, text));
}

export interface PlaceOptions extends HostOptions, ProgressOptions {
  readonly cluster: Cluster;
}

interface OpenPlaces {
  readonly controller: Controller;
  readonly places: readonly Place[];
  /** Those of `places` that are nodes of the cluster. */
  readonly named: readonly Place[];
  readonly onHost: OnHost;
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
    const target = remoteTargetOf(context.disk, text);
    const node = target ? labelOf(target) : 'localhost';
    return openHosts(controller, {
      nodes: [{ node, root: target?.path ?? text }],
      hosts: new Map(target ? [[node, sshAccess(target.ssh)]] : []),
      ignoreFormat: true,
    });
  });
  const named = openHosts(controller, { ...options.cluster, ignoreFormat: true }).map((host) => ({
    host,
  }));
  const places = [...ofOperands.map((host) => ({ host })), ...named];
  return {
    controller,
    places,
    named,
    onHost: (call) => commandOnHost(places, call),
  };
}

/** Where `--quarantine` or the cluster file puts the backups of local and of remote nodes. */
export function quarantineLocations({ remoteQuarantine }: Cluster, path: string) {
  return { local: resolve(path), remote: remoteQuarantine ?? path };
}
