/* Measures the copies on each host, for `plan-overrun` and `settle`. No record leaves a host. */
import * as v from 'valibot';
import type { MeasuredCopy } from '../../control-plane/inventory.js';
import {
  measureNode,
  type MeasuredNode,
  type OverrunInputs,
} from '../../engine/assess/plan-overrun.js';
import { probeCopy } from '../../engine/cluster/cluster-files.js';
import { emptyRoots, emptyRootText } from '../../engine/cluster/empty-roots.js';
import { compareClusters } from '../../engine/cluster/one-cluster.js';
import { RootListing } from '../../engine/copies/root-listing.js';
import { ANY_FORMAT } from '../../engine/inventory/take-inventory.js';
import type { ClusterFiles } from '../../policy/metadata/check-metadata.js';
import type { CopyProbe } from '../../policy/metadata/check-seal.js';
import type { Procedure } from '../../remote/agent/agent.js';
import { inventory } from '../../remote/agent/inventory.js';
import { RESPONSES, type Responses } from '../../remote/messages.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import {
  onEveryHost,
  onReachableHosts,
  openHosts,
  type ClusterHosts,
  type HostFailure,
} from '../../remote/transport/hosts.js';
import { loadMetadata } from '../plan/cluster-metadata.js';
import { requireSeparateVolumes } from '../plan/survey-hosts.js';
import { itemAt } from '../../basics/lists.js';
import { big, flag, measuredCopy, problems, shaped, text, texts } from './schemas.js';
import { protocolError } from '../../remote/transport/frames.js';

type HostMeasurement = Responses['inventory'] &
  Omit<MeasuredNode, 'copies'> & {
    readonly copies: readonly (readonly [string, MeasuredCopy | null])[];
    readonly cluster: string | null;
    readonly isEmpty: boolean;
  };

export const measureProcedure: Procedure<{ readonly readsRaft: boolean }, HostMeasurement> = {
  name: 'measure',
  isReadOnly: true,
  request: shaped(v.object({ readsRaft: flag })),
  response: shaped(
    v.object({
      ...RESPONSES.inventory.entries,
      node: text,
      copies: v.array(v.tuple([text, v.nullable(measuredCopy)])),
      complete: flag,
      settling: v.array(v.object({ segment: text, endOffset: v.nullable(big) })),
      errors: problems,
      cluster: v.nullable(text),
      isEmpty: flag,
    }),
  ),
  run: async (agent, { readsRaft }) => {
    const { disk, target } = agent;
    // The measurement reports an unsupported format, so that it affects only this node.
    const anyFormat = { ...agent, target: { ...target, ...ANY_FORMAT } };
    const facts = await inventory(anyFormat, { records: false, stamps: false, readsRaft });
    const { copies, ...node } = await measureNode(disk, target, target);
    const { cluster } = compareClusters(disk, [target]);
    const isEmpty = emptyRoots(disk, [target]).length > 0;
    return { ...facts, ...node, copies: [...copies], cluster, isEmpty };
  },
};

type ProbedCopy = Readonly<Record<Exclude<keyof CopyProbe, 'node'>, bigint | null>>;

export const probeProcedure: Procedure<readonly string[], readonly ProbedCopy[]> = {
  name: 'probe',
  isReadOnly: true,
  request: texts,
  response: v.array(
    v.object(v.entriesFromList(['baseOffset', 'firstTimestamp', 'logicalBytes'], v.nullable(big))),
  ),
  run: async ({ disk, target }, segments) => {
    const listing = await RootListing.of(disk, target.root, ANY_FORMAT);
    return segments.map((segment) => {
      const probe = probeCopy(disk, target.node, listing.directoryOf(segment));
      return {
        baseOffset: probe.baseOffset(),
        firstTimestamp: probe.firstTimestamp(),
        logicalBytes: probe.logicalBytes(),
      };
    });
  },
};

export interface HostOverrunInputs extends OverrunInputs, Pick<ClusterHosts, 'hosts'> {
  /** Hosts that have already failed. */
  readonly failedHosts: readonly HostFailure[];
}

export type MeasuredHost = MeasuredNode & { readonly host: Host };

/**
 * A host that cannot be reached counts as a node that was not given, and becomes an error of the result.
 *
 * @param readsRaft whether the hosts' Raft state may supply the metadata.
 * @returns inputs that need no further access to the nodes.
 */
export async function measureHosts(
  controller: Controller,
  request: HostOverrunInputs,
  readsRaft = true,
): Promise<{ readonly inputs: OverrunInputs; readonly hosts: readonly MeasuredHost[] }> {
  const cluster = { ...request, ignoreFormat: request.ignoreFormat === true };
  const { values, failures } = await onReachableHosts(
    controller,
    { label: 'Measuring' },
    openHosts(controller, cluster).map((host) => ({ host })),
    async ({ host }) => ({ ...(await host.call(measureProcedure, { readsRaft })), host }),
  );
  requireSeparateVolumes(values);
  for (const { host, isEmpty } of values) if (isEmpty) controller.note(emptyRootText(host.target));
  const { paths: metadata } = loadMetadata(controller, request.metadata, values);
  const hosts = values.map(({ host, node, copies, complete, settling, errors }) => ({
    host,
    node,
    copies: new Map(copies),
    complete,
    settling,
    errors: errors.map((error) => ({ ...error, message: `${node}: ${error.message}` })),
  }));
  const measured = {
    nodes: hosts,
    clusters: values.map(({ node, cluster }) => ({ name: node, cluster })),
    errors: [...request.failedHosts, ...failures].map(({ problem }) => problem),
  };
  return { inputs: { ...request, nodes: [], metadata, measured }, hosts };
}

/**
 * Runs a pure check on the hosts' files. The check is repeated until the hosts have supplied every fact
 * that it asks for, so that only those copies are read.
 */
export async function withHostFiles<T>(
  controller: Controller,
  hosts: readonly MeasuredHost[],
  check: (files: ClusterFiles) => T,
): Promise<T> {
  const probed = new Map<string, ProbedCopy>();
  const unprobed = new Set<string>();
  const probeOf = (node: string, segment: string): CopyProbe => {
    const fact = (key: keyof ProbedCopy) => () => {
      const copy = probed.get(`${node}/${segment}`);
      if (!copy) unprobed.add(segment);
      return copy ? copy[key] : null;
    };
    const [baseOffset, firstTimestamp] = [fact('baseOffset'), fact('firstTimestamp')];
    return { node, baseOffset, firstTimestamp, logicalBytes: fact('logicalBytes') };
  };
  const populated = hosts.filter(({ complete, copies }) => complete && copies.size > 0);
  const files: ClusterFiles = {
    segments: hosts.flatMap(({ copies }) => [...copies.keys()]),
    copiesOf: (segment) =>
      hosts.flatMap(({ node, copies }) => (copies.has(segment) ? probeOf(node, segment) : [])),
    missingOn: (segment) =>
      populated.flatMap(({ node, copies }) => (copies.has(segment) ? [] : node)),
  };
  for (;;) {
    const result = check(files);
    if (unprobed.size === 0) return result;
    await onEveryHost(controller, { label: 'Checking' }, hosts, async ({ host, node, copies }) => {
      const segments = [...unprobed].filter((segment) => copies.has(segment));
      const facts = segments.length > 0 ? await host.call(probeProcedure, segments) : [];
      if (facts.length !== segments.length) throw protocolError('the wrong number of copies');
      for (const [at, segment] of segments.entries())
        probed.set(`${node}/${segment}`, itemAt(facts, at));
    });
    unprobed.clear();
  }
}
