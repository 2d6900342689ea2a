/* Applies a plan: checks every host, marks the volumes, installs the files and diagnoses the result. */
import { isExpected } from '../../errors.js';
import { countChanges } from '../../policy/advice/plan/copy-files.js';
import { newNameOf } from '../../policy/advice/plan/plan.js';
import type { Controller, Host } from '../../remote/transport/host.js';
import { onEachHost, type HostOutcome } from '../../remote/transport/hosts.js';
import { BlockReader, blockFileOf } from '../plan/block-file.js';
import {
  checkHosts,
  type CheckedCluster,
  type CheckedHost,
  type PlanRunRequest,
} from './check-hosts.js';
import { isBlock, outgoingBlocks, pendingParts } from './outgoing-blocks.js';
import { diagnoseHosts } from '../hosts/diagnose-hosts.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { installProcedure } from '../../remote/agent/handlers.js';
import { withKeys, withNames } from '../cluster/node-names.js';
import { markVolumes } from './plan-markers.js';
import {
  changePhase,
  finishChanges,
  lockingOf,
  nodeRuns,
  obstaclesAfter,
  recordPlaces,
  unchangedRun,
  type PlanOutcome,
  type PlanRun,
} from './plan-run.js';
import { inputsOfRun } from './run-commands.js';

/** By node, the copies that were read back after their installation. */
type VerifiedCopies = Map<string, ReadonlyMap<string, bigint | null>>;

export async function applyOnHosts(
  controller: Controller,
  request: PlanRunRequest,
  planHosts: readonly Host[],
): Promise<PlanOutcome> {
  const { plan, path } = request;

  // 1. Check every host, and the data that the plan will send.
  const checked = await checkHosts(controller, request, planHosts);
  if (checked.errors.length === 0) verifyBlocks(controller, path, checked.hosts);
  const obstacles = await obstaclesAfter(checked, request, planHosts);
  if (obstacles.length > 0 || !request.apply) return unchangedRun(request, checked, obstacles);

  // 2. Record the plan on the volumes and beside its file, so that an interruption can be found.
  const markErrors = await markVolumes(controller, request, checked.hosts);
  if (markErrors.length > 0) return unchangedRun(request, checked, markErrors);
  const pending = checked.hosts.filter(({ unfinished }) => unfinished > 0);
  recordPlaces(controller, request, pending);

  // 3. Change the copies.
  const verified: VerifiedCopies = new Map();
  const changes = await install(controller, request, checked, verified);
  const errors = await finishChanges(controller, request, checked, changes, planHosts);
  const result = { plan, applied: true, nodes: nodeRuns(plan, checked.checks, changes) };
  if (errors.length > 0) return { ...result, diagnosis: null, errors };
  recordPlaces(controller, request, pending, { finished: true });

  // 4. Diagnose the cluster again.
  return { ...result, ...(await verify(controller, request, checked, verified)) };
}

/** A damaged file must not stop the run halfway. */
function verifyBlocks({ disk }: Controller, path: string, hosts: readonly CheckedHost[]): void {
  const store = new BlockReader(disk, blockFileOf(path));
  try {
    const blocks = hosts.flatMap(pendingParts).filter(isBlock);
    for (const block of new Map(blocks.map((one) => [one.sha256, one])).values()) store.read(block);
  } finally {
    store.close();
  }
}

/** @param verified receives the copies that were read back. */
async function install(
  controller: Controller,
  { plan, path, run }: PlanRunRequest,
  { hosts, permits }: CheckedCluster,
  verified: VerifiedCopies,
): Promise<HostOutcome<number>[]> {
  const store = new BlockReader(controller.disk, blockFileOf(path));

  const installOn = async (checked: CheckedHost): Promise<number> => {
    const { host, body, untouched, raftProgress } = checked;
    if (countChanges(body.plan) === 0) return 0;

    const pending = untouched.map((copy) => copy.path);
    const request = { ...body, run, raftProgress, pending, permits: [...permits] };
    const send = outgoingBlocks(checked, hosts, store);
    try {
      const response = await host.call({ ...installProcedure, locking: lockingOf(plan) }, request, {
        send,
      });
      verified.set(host.target.node, new Map(response.verified));
      return response.changedCopies;
    } finally {
      await send.return(undefined);
    }
  };

  try {
    return await onEachHost(controller, changePhase('Repairing', hosts), hosts, installOn);
  } finally {
    store.close();
  }
}

/** Diagnoses the cluster under the names that the plan has given it. */
async function verify(
  controller: Controller,
  request: PlanRunRequest,
  checked: CheckedCluster,
  verified: VerifiedCopies,
): Promise<Pick<PlanRun, 'diagnosis' | 'errors'>> {
  const { plan, path, replays } = request;
  const newName = (node: string): string => newNameOf(plan.renamedNodes ?? [], node);

  try {
    const cluster = { ...checked.cluster, ...withNames(checked.cluster, newName) };
    const applied = {
      ...plan,
      nodes: plan.nodes.map((one) => ({ ...one, node: newName(one.node) })),
      // The stored decisions use the old names, so the next plan has to state them again.
      ...(plan.renamedNodes?.length && { decisions: [] }),
    };

    // Agents read their own Raft state.
    const hasNewLocalRaft = plan.raftGroups !== undefined && cluster.hosts.size === 0;
    const metadata = hasNewLocalRaft
      ? findRaftDirectories(controller.disk, cluster.nodes)
      : checked.metadata;

    const verification = {
      ...cluster,
      ...plan.options,
      without: plan.options.without.map(newName),
      applied,
      replays,
      verified: withKeys(verified, newName),
      metadata,
      inputs: inputsOfRun(controller, request, { cluster, metadata: checked.metadata }),
    };
    const diagnosis = await diagnoseHosts(controller, verification, path);
    return { diagnosis, errors: diagnosis.errors };
  } catch (error) {
    if (!isExpected(error)) throw error;
    const { code, message, exitCode } = error;
    return { diagnosis: null, errors: [{ path, code, message, exitCode }] };
  }
}
