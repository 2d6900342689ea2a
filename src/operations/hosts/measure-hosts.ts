/* Measures the copies on each host, for `plan-overrun` and `settle`. No record leaves a host. */
import * as v from 'valibot';
import type { MeasuredCopy } from '../../documents/inventory.js';
import type {
  MeasuredNode,
  OverrunInputs,
  RemoteMeasurement,
} from '../../engine/overruns/overrun-inputs.js';
import { measureNode } from '../../engine/overruns/measure-copies.js';
import { raftStamp } from '../../engine/raft/raft-replays.js';
import { emptyRoots, emptyRootText } from '../../engine/cluster/empty-roots.js';
import { compareClusters, requireOneCluster } from '../../engine/cluster/one-cluster.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import type { Procedure } from '../../remote/agent/agent.js';
import { inventory, raftDirectoriesOf } from '../../remote/agent/inventory.js';
import { RESPONSES, type Responses } from '../../remote/messages.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import {
  onReachableHosts,
  openHosts,
  type ClusterHosts,
  type HostFailure,
} from '../../remote/transport/hosts.js';
import { requireMatchingSegments, type CopyNames } from '../cluster/check-placement.js';
import type { Cluster } from '../cluster/cluster.js';
import { loadMetadata } from './cluster-metadata.js';
import { requireSeparateVolumes } from './survey-hosts.js';
import { withHostFiles } from './host-files.js';
import { big, flag, measuredCopy, problems, shaped, text } from './schemas.js';
import { requireKnownRaft } from '../../engine/raft/raft-sources.js';

type HostMeasurement = Responses['inventory'] &
  Omit<MeasuredNode, 'copies'> & {
    readonly copies: readonly (readonly [string, MeasuredCopy | null])[];
    readonly cluster: string | null;
    readonly isEmpty: boolean;
    /** Covers the Raft files from which `raft` was read. */
    readonly raftStamp: string;
  };

export const measureProcedure: Procedure<object, HostMeasurement> = {
  name: 'measure',
  isReadOnly: true,
  request: v.object({}),
  response: shaped(
    v.object({
      ...RESPONSES.inventory.entries,
      node: text,
      copies: v.array(v.tuple([text, v.nullable(measuredCopy)])),
      complete: flag,
      hasLogicalSizes: flag,
      settling: v.array(v.object({ segment: text, endOffset: v.nullable(big) })),
      errors: problems,
      cluster: v.nullable(text),
      isEmpty: flag,
      raftStamp: text,
    }),
  ),
  run: async (agent) => {
    const { disk, target } = agent;
    // The measurement reports an unsupported format, so that it affects only this node.
    const anyFormat = { ...agent, target: { ...target, ...ANY_FORMAT } };
    const stamp = raftStamp(disk, raftDirectoriesOf(agent));
    const facts = await inventory(anyFormat, { records: false, stamps: false, readsRaft: true });
    const [{ copies, ...node }] = await measureNode(disk, target, {
      ...target,
      mayHaveHoles: () => true,
    });
    const { cluster } = compareClusters(disk, [target]);
    const isEmpty = emptyRoots(disk, [target]).length > 0;
    return { ...facts, ...node, copies: [...copies], cluster, isEmpty, raftStamp: stamp };
  },
};

export interface HostOverrunInputs
  extends OverrunInputs, Pick<ClusterHosts, 'hosts'>, Pick<Cluster, 'unconfirmedVolumes'> {
  /** Hosts that have already failed. */
  readonly failedHosts: readonly HostFailure[];
}

export type MeasuredHost = MeasuredNode & { readonly host: Host; readonly raftStamp: string };

/**
 * A host that cannot be reached counts as a node that was not given, and becomes an error of the result.
 *
 * @param needsMetadata `false` for a saved batch.
 * @returns inputs that need no further access to the nodes.
 */
export async function measureHosts(
  controller: Controller,
  request: HostOverrunInputs,
  needsMetadata = true,
): Promise<{ readonly inputs: OverrunInputs; readonly hosts: readonly MeasuredHost[] }> {
  const cluster = { ...request, ignoreFormat: request.ignoreFormat === true };
  const { values, failures } = await onReachableHosts(
    controller,
    { label: 'Measuring' },
    openHosts(controller, cluster).map((host) => ({ host })),
    async ({ host }) => ({ ...(await host.call(measureProcedure, {})), host }),
  );
  requireSeparateVolumes(values);
  for (const { host, isEmpty } of values) if (isEmpty) controller.note(emptyRootText(host.target));
  const clusters = values.map(({ node, cluster }) => ({ name: node, cluster }));
  requireOneCluster(controller.disk, [], clusters);
  const {
    paths: metadata,
    state,
    raftNodes,
  } = loadMetadata(controller, request, values, { needsMetadata });
  if (needsMetadata && !state.snapshot)
    for (const { faults } of raftNodes.values()) requireKnownRaft(faults);
  await requireMatchingSegments(request.unconfirmedVolumes ?? [], state.snapshot, {
    list: () => Promise.resolve(values.map(copyNamesOf)),
    isRunning: (volume) =>
      values.some(({ node, activity }) => node === volume.node && activity === 'running'),
  });
  const hosts = values.map(({ host, node, copies, complete, settling, errors, ...value }) => ({
    host,
    raftStamp: value.raftStamp,
    hasLogicalSizes: value.hasLogicalSizes,
    looksUnmounted: value.isEmpty,
    node,
    copies: new Map(copies),
    complete,
    settling,
    errors: errors.map((error) => ({ ...error, message: `${node}: ${error.message}` })),
  }));
  const remoteMeasurement: RemoteMeasurement = {
    nodes: hosts,
    clusters,
    activities: new Map(values.map(({ node, activity }) => [node, activity])),
    withFiles: (check) => withHostFiles(controller, hosts, check),
    errors: [...request.failedHosts, ...failures].map(({ problem }) => problem),
  };
  return { inputs: { ...request, nodes: [], metadata, state, remoteMeasurement }, hosts };
}

function copyNamesOf({ node, complete, copies }: HostMeasurement): CopyNames {
  return [node, complete ? copies.map(([name]) => name) : null];
}
