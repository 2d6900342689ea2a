/* `plan-overrun` and `settle` on a local or remote cluster. The commands and the library both start here. */
import type { Snapshot } from '../../control-plane/snapshot.js';
import {
  runningNodesOf,
  type RunningNodes,
  needsAttention,
  overrunPlanFromInputs,
  type OverrunInputs,
  type OverrunPlanResult,
} from '../../engine/assess/plan-overrun.js';
import { emptyRoots, emptyRootText } from '../../engine/cluster/empty-roots.js';
import type { Progress } from '../../engine/runtime/progress.js';
import { InvalidInputError, type ExitCode } from '../../errors.js';
import { unmatchedOptions } from '../../policy/metadata/unmatched-options.js';
import { nodesToKeepUp } from '../../policy/runbook/keep-up.js';
import { unknownNodeText } from '../../policy/seal/overrun-plan.js';
import { isRemote, type Cluster } from '../cluster/cluster.js';
import type { Resolver } from '../cluster/resolve-cluster.js';
import type { SettleListener, SettleRequest, SettleResult } from '../settle/settle.js';

export interface BatchResult extends OverrunPlanResult {
  /** The nodes that share a segment with a node that is down. Absent unless such nodes were named. */
  readonly keepUp?: readonly string[];
}

export interface PlannedBatch {
  readonly result: BatchResult;
  readonly exitCodes: readonly ExitCode[];
  readonly running: RunningNodes;
}

/** @throws InvalidInputError as `overrunPlanFromInputs` does, and for an unknown node in `down`. */
export async function planBatch(
  services: Resolver,
  cluster: Cluster,
  request: OverrunInputs & { readonly down: readonly string[] },
  progress?: Progress,
): Promise<PlannedBatch> {
  const { disk, note } = services;
  const inputs = isRemote(cluster) ? await measureRemotely(services, cluster, request) : request;
  const planned = await overrunPlanFromInputs(disk, inputs, progress);
  const { metadata, snapshot, answer } = planned;
  const { down, failed, trustMetadata } = request;
  const result = { ...answer, ...(down.length > 0 && { keepUp: requiredNodes(snapshot, down) }) };
  noteEmptyRoots(services, inputs);
  for (const { message } of unmatchedOptions(metadata, failed, trustMetadata)) note(message);
  return {
    result,
    exitCodes: [needsAttention(planned) ? 1 : 0, ...answer.errors.map(({ exitCode }) => exitCode)],
    running: runningNodesOf(disk, inputs, planned),
  };
}

async function measureRemotely(
  { controller }: Resolver,
  { hosts, failedHosts }: Cluster,
  inputs: OverrunInputs,
): Promise<OverrunInputs> {
  const { measureHosts } = await import('./measure-hosts.js');
  return (await measureHosts(await controller(), { ...inputs, hosts, failedHosts })).inputs;
}

/** @throws InvalidInputError if a node appears in no replica set, which suggests a typo. */
function requiredNodes(snapshot: Snapshot, down: readonly string[]): string[] {
  const unknownNode = down.find((node) => !snapshot.nodes.has(node));
  if (unknownNode !== undefined)
    throw new InvalidInputError(unknownNodeText(snapshot, unknownNode));
  return nodesToKeepUp(snapshot, new Set(down));
}

/** @throws the errors of `settle`. */
export async function settleBatch(
  services: Resolver,
  cluster: Cluster,
  request: SettleRequest,
  listener: SettleListener,
): Promise<SettleResult> {
  const { disk, note, controller } = services;
  if (request.all && request.planLimit !== undefined) note('--all overrides --batch-size.');
  if (!isRemote(cluster)) {
    const { settle } = await import('../settle/settle.js');
    const result = await settle(disk, request, { ...listener, note });
    noteEmptyRoots(services, request.inputs);
    return result;
  }
  const { settleHosts } = await import('./settle-hosts.js');
  const inputs = { ...request.inputs, hosts: cluster.hosts, failedHosts: cluster.failedHosts };
  const remoteQuarantine = request.quarantine && (cluster.remoteQuarantine ?? request.quarantine);
  return settleHosts(await controller(), { ...request, inputs, remoteQuarantine }, listener);
}

/** `measureHosts` reports the empty log directories of a remote cluster. */
function noteEmptyRoots({ disk, note }: Resolver, { nodes }: OverrunInputs): void {
  for (const node of emptyRoots(disk, nodes)) note(emptyRootText(node));
}
