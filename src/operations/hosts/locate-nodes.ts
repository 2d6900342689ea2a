/* Finds the nodes of `HOST:PATH` targets. */
import { groupBy } from '../../basics/lists.js';
import type { HostAccess } from '../../control-plane/cluster-file.js';
import { shortName } from '../../engine/cluster/named-roots.js';
import type { NodeRoot } from '../../engine/cluster/nodes.js';
import { InvalidInputError } from '../../errors.js';
import type { Controller } from '../../remote/transport/host.js';
import {
  onEveryHost,
  onReachableHosts,
  sshAccess,
  type HostFailure,
} from '../../remote/transport/hosts.js';
import { remoteHost } from '../../remote/transport/remote-host.js';

export interface RemoteTarget {
  /** As the operator typed it. */
  readonly text: string;
  readonly ssh: string;
  readonly path: string;
}

export interface LocatedNode extends NodeRoot {
  readonly target: string;
  readonly access: HostAccess & { readonly ssh: string };
}

const CONTACT = { label: 'Contacting' };

type Volume = Omit<LocatedNode, 'node'> & { readonly node: string | null };

/** @throws MultipleErrors if no host answers; InvalidInputError if a node cannot be named, or is found twice. */
export async function locateNodes(
  controller: Controller,
  targets: readonly RemoteTarget[],
): Promise<{ readonly nodes: LocatedNode[]; readonly failures: HostFailure[] }> {
  const items = targets.map(({ text, ssh, path }) => {
    const place = { target: text, root: path, access: sshAccess(ssh) };
    return { ...place, host: hostOf(controller, { ...place, node: ssh }) };
  });
  const { values, failures } = await onReachableHosts(
    controller,
    CONTACT,
    items,
    async ({ host, target, access }) =>
      (await host.request('locate', {})).map((volume): Volume => ({ ...volume, target, access })),
  );
  const nodes = await withNames(controller, values.flat(), failures.length === 0);
  for (const [node, [first, second]] of groupBy(nodes, (one) => one.node))
    if (first && second)
      throw new InvalidInputError(
        `expected one volume of ${node}, found one at ${first.target} and one at ${second.target}`,
      );
  return { nodes, failures };
}

function hostOf(controller: Controller, { node, root, access }: LocatedNode) {
  return remoteHost(controller, { node, root, raDir: null, ignoreFormat: true }, access);
}

/** A volume without Raft state belongs to the only unclaimed member with its host name, or else to the only one at all. */
async function withNames(
  controller: Controller,
  volumes: readonly Volume[],
  hasAllVolumes: boolean,
): Promise<LocatedNode[]> {
  const named = volumes.filter((volume): volume is LocatedNode => volume.node !== null);
  if (named.length === volumes.length) return named;
  const items = named.map((node) => ({ host: hostOf(controller, node) }));
  const request = { records: false, readsRaft: true, stamps: false };
  const states = await onEveryHost(controller, CONTACT, items, ({ host }) =>
    host.request('inventory', request),
  );
  const members = states.flatMap(({ raft }) => raft).flatMap(({ state }) => state.members);
  const unclaimed = [...new Set(members.flatMap(({ voters }) => voters))].filter((name) =>
    named.every(({ node }) => node !== name),
  );
  return volumes.map((volume): LocatedNode => {
    if (volume.node !== null) return { ...volume, node: volume.node };
    const namesakes = unclaimed.filter((name) => shortName(name) === shortName(volume.access.ssh));
    const others = hasAllVolumes && volumes.length - named.length === 1 ? unclaimed : [];
    const node = [namesakes, others].find(({ length }) => length === 1)?.[0];
    if (node === undefined)
      throw new InvalidInputError(
        `${volume.target}: cannot determine the node, because there is no Raft directory beside ${volume.root}. Name the nodes in a cluster file`,
      );
    controller.note(`Assuming that ${volume.target} belongs to ${node}. It has no Raft state.`);
    return { ...volume, node };
  });
}
