/* Asks the hosts of remote targets for their volumes. */
import { itemAt } from '../../basics/lists.js';
import type { HostAccess } from '../../documents/cluster-file.js';
import type { TargetVolume } from '../../policy/volumes/name-volumes.js';
import type { Controller } from '../../remote/transport/host.js';
import {
  onAnyHosts,
  onEveryHost,
  onReachableHosts,
  sshAccess,
} from '../../remote/transport/hosts.js';
import { remoteHost } from '../../remote/transport/remote-host.js';
import { labelOf, type RemoteTarget } from './remote-target.js';
import type { Activity } from '../../disk/in-use.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import {
  inventoryProcedure,
  locateProcedure,
  peersProcedure,
} from '../../remote/agent/handlers.js';

export interface RemoteVolume extends TargetVolume {
  readonly access: HostAccess;
}

const CONTACT = { label: 'Contacting' };

function hostAt(controller: Controller, node: string, root: string, access: HostAccess) {
  return remoteHost(controller, { node, root, raDir: null, ignoreFormat: true }, access);
}

/**
 * @param hasOtherVolumes the command has volumes besides these targets, so it can continue without any of them.
 * @throws MultipleErrors if a host rejects its target, or if no volume is left.
 */
export async function locateTargets(
  controller: Controller,
  targets: readonly RemoteTarget[],
  hasOtherVolumes: boolean,
) {
  const items = targets.map((target) => {
    const access = sshAccess(target.ssh);
    return { target, access, host: hostAt(controller, labelOf(target), target.path, access) };
  });
  const onHosts = hasOtherVolumes ? onAnyHosts : onReachableHosts;
  const { values, failures } = await onHosts(
    controller,
    CONTACT,
    items,
    async ({ host, target, access }) =>
      (await host.call(locateProcedure, {})).map((volume): RemoteVolume => ({
        ...volume,
        target: target.text,
        host: target.host,
        access,
      })),
  );
  return { volumes: values.flat(), failures };
}

/** The nodes that the Raft state on the volumes knows. */
export async function remoteKnownNodes(
  controller: Controller,
  volumes: readonly RemoteVolume[],
): Promise<string[]> {
  const items = volumes.flatMap(({ owner, root, access }) =>
    owner === null ? [] : { host: hostAt(controller, owner, root, access) },
  );
  const lists = await onEveryHost(controller, CONTACT, items, ({ host }) =>
    host.call(peersProcedure, {}),
  );
  return lists.flat();
}

/** Whether a node runs on a remote volume. */
export async function remoteActivity(
  controller: Controller,
  { node, root }: NodeRoot,
  access: HostAccess,
): Promise<Activity> {
  const request = { records: false, readsRaft: false, stamps: false, mayLackRoot: true };
  const items = [{ host: hostAt(controller, node, root, access) }];
  const responses = await onEveryHost(controller, CONTACT, items, ({ host }) =>
    host.call(inventoryProcedure, request),
  );
  return itemAt(responses, 0).activity;
}
