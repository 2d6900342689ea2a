/* `plan-overrun` and `settle` on a local or remote cluster. The commands and the library both start here. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import type { OverrunInputs } from '../../engine/overruns/overrun-inputs.js';
import { runningNodesOf, type RunningNodes } from '../../engine/overruns/observe-cluster.js';
import type { CheckedBatch } from '../../engine/overruns/plan-overrun.js';
import { planSteadyBatch } from '../../engine/overruns/steady-plan.js';
import { emptyRoots, emptyRootText } from '../../engine/cluster/empty-roots.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { InvalidInputError } from '../../errors.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';
import { nodesToKeepUp } from '../../policy/advice/steps/keep-up.js';
import { unknownNodeText } from '../../policy/overruns/overrun-plan.js';
import { isRemote, type Cluster } from '../cluster/cluster.js';
import type { Resolver } from '../cluster/resolve-cluster.js';
import type { SettleListener, SettleRequest, SettleResult } from '../settle/settle.js';

export interface BatchResult extends CheckedBatch {
  /** The nodes that share a segment with a node that is down. Absent unless such nodes were named. */
  readonly keepUp?: readonly string[];
}

export interface PlannedBatch {
  readonly result: BatchResult;
  readonly running: RunningNodes;
}

/**
 * Runs `planSteadyBatch` on this host. Remote nodes first measure their own copies.
 *
 * @throws InvalidInputError as `measureCopies` does, and for an unknown node in `down`.
 */
export async function planLocalOrRemote(
  services: Resolver,
  cluster: Cluster,
  request: OverrunInputs & { readonly down: readonly string[] },
  progress?: Progress,
): Promise<PlannedBatch> {
  const { disk, note } = services;
  const measure = async (isRepeated: boolean): Promise<OverrunInputs> =>
    isRemote(cluster) ? measureRemotely(services, cluster, request, isRepeated) : request;
  const planned = await planSteadyBatch(disk, measure, progress);
  const { inputs, metadata, selectedMetadata, supplied } = planned;

  const { down, failed, trustMetadata } = request;
  const keepUp = down.length > 0 ? requiredNodes(selectedMetadata, down) : null;
  const result = { ...planned.result, ...(keepUp && { keepUp }) };

  noteEmptyRoots(services, inputs);
  for (const { message } of unmatchedOptions(metadata, failed, trustMetadata)) note(message);

  return { result, running: runningNodesOf(disk, inputs, supplied) };
}

async function measureRemotely(
  { controller }: Resolver,
  { hosts, failedHosts, unconfirmedVolumes }: Cluster,
  inputs: OverrunInputs,
  isRepeated: boolean,
): Promise<OverrunInputs> {
  const { measureHosts } = await import('./measure-hosts.js');
  const request = { ...inputs, hosts, failedHosts, unconfirmedVolumes };
  const opened = await controller();

  // The first measurement has printed the notes.
  const note = isRepeated ? () => undefined : opened.note;
  return (await measureHosts({ ...opened, note }, request)).inputs;
}

/** @throws InvalidInputError if a node appears in no replica set, which suggests a typo. */
function requiredNodes(snapshot: Snapshot, down: readonly string[]): string[] {
  const unknownNode = down.find((node) => !snapshot.nodes.has(node));
  if (unknownNode !== undefined)
    throw new InvalidInputError(unknownNodeText(snapshot, unknownNode));
  return nodesToKeepUp(snapshot, new Set(down));
}

/**
 * Runs `settleLocalNodes` if all nodes are on this host, and otherwise `settleHosts`. Both call `settleBatch`.
 *
 * @throws the errors of `settleLocalNodes`.
 */
export async function settleLocalOrRemote(
  services: Resolver,
  cluster: Cluster,
  request: SettleRequest,
  listener: SettleListener,
): Promise<SettleResult> {
  const { disk, note, controller } = services;
  if (request.all && request.planLimit !== undefined) note('--all overrides --batch-size.');

  if (!isRemote(cluster)) {
    const { settleLocalNodes } = await import('../settle/settle.js');
    const result = await settleLocalNodes(disk, request, { ...listener, note });
    noteEmptyRoots(services, request.inputs);
    return result;
  }

  const { settleHosts } = await import('./settle-hosts.js');
  const { hosts, failedHosts, unconfirmedVolumes } = cluster;
  const inputs = { ...request.inputs, hosts, failedHosts, unconfirmedVolumes };
  const remoteQuarantine = request.quarantine && (cluster.remoteQuarantine ?? request.quarantine);
  return settleHosts(await controller(), { ...request, inputs, remoteQuarantine }, listener);
}

/** `measureHosts` reports the empty log directories of a remote cluster. */
function noteEmptyRoots({ disk, note }: Resolver, { nodes }: OverrunInputs): void {
  for (const node of emptyRoots(disk, nodes)) note(emptyRootText(node));
}
