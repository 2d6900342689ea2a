/* The commands that follow the application or the undo of a plan. */
import { resolve } from 'node:path';
import type { NextCommand } from '../../basics/next-command.js';
import { adviseAfterRun, choicesOfPlan } from '../../policy/advice/next/after-apply.js';
import { applyCall, confirmations, planCommands } from '../plan/plan-commands.js';
import {
  optionsOf,
  withOptions,
  withoutOptions,
  type CommandCall,
  type GivenOption,
} from '../../policy/commands/command-call.js';
import { newNameOf } from '../../policy/advice/plan/plan.js';
import type { Controller } from '../../remote/transport/host.js';
import {
  plannedClusterOf,
  metadataPaths,
  wasFinishedHere,
  type CheckedCluster,
  type PlanRunRequest,
} from './check-hosts.js';
import { findRaftDirectories } from '../../engine/raft/raft-sources.js';
import { diagnoseCall } from '../../policy/commands/diagnose-call.js';
import { oldNamesOf } from '../../policy/raft/merge/rename-nodes.js';
import { withNames } from '../cluster/node-names.js';
import { nodeValue, renameNodeValue } from '../../policy/commands/node-value.js';
import type { PlanOutcome } from './plan-run.js';

export function nextWithoutDiagnosis(
  controller: Controller,
  request: PlanRunRequest,
  { plan, applied, nodes, errors }: PlanOutcome,
): NextCommand[] {
  const cluster = plannedClusterOf(request);
  const metadata = metadataPaths(controller, request);
  const invocation = {
    ...cluster,
    ...plan.options,
    metadata,
    out: request.path,
    choices: choicesOfPlan(plan),
    inputs: inputsOfRun(
      controller,
      { ...request, plan: { ...plan, renamedNodes: [] } },
      { cluster, metadata },
    ),
  };

  const { call = applyCall(invocation, plan) } = request;
  const repeated = withoutOptions(call, ['--dry-run', '--json', '--confirm-volume', '--apply']);

  return adviseAfterRun({
    plan,
    codes: errors.map(({ code }) => code),
    isBegun: applied,
    hasPendingChanges: nodes.some(({ pendingCopies }) => pendingCopies !== 0),
    apply: withOptions(repeated, [...confirmations(plan), { flag: '--apply' }]),
    replan: planCommands(invocation).diagnose([]),
    // An unfinished plan for the Raft state has left markers, which only `apply` removes.
    check:
      !plan.raftGroups || wasFinishedHere(controller.disk, request, request)
        ? diagnosisAfter(controller, request)
        : null,
  });
}

/** The command that diagnoses the cluster once the run has reached its goal. It writes no plan. */
export function diagnosisAfter(
  controller: Controller,
  request: Omit<PlanRunRequest, 'apply'>,
): CommandCall {
  const { plan, goal } = request;
  const renamedNodes = goal === 'apply' ? (plan.renamedNodes ?? []) : [];
  const newName = (node: string): string => newNameOf(renamedNodes, node);
  const planned = plannedClusterOf(request);
  const cluster = { ...planned, ...withNames(planned, newName) };
  const metadata = metadataPaths(controller, request);
  const renamed = { ...request, plan: { ...plan, renamedNodes } };

  return diagnoseCall({
    options: inputsOfRun(controller, renamed, { cluster, metadata }),
    without: plan.options.without.map(newName),
    backfill: plan.options.backfill,
  });
}

/** The options of the run, completed with the locations that came from the plan. */
export function inputsOfRun(
  controller: Controller,
  request: Omit<PlanRunRequest, 'apply'>,
  { cluster, metadata }: Pick<CheckedCluster, 'cluster' | 'metadata'>,
): GivenOption[] {
  const ofFlag = (name: string) => request.inputs?.filter(({ flag }) => flag === name) ?? [];
  const roots = cluster.nodes.map(nodeValue);
  return [
    ...(ofFlag('--node').length > 0
      ? withNewNames(controller, request, ofFlag('--node'))
      : optionsOf('--node', roots)),
    ...(metadata === request.metadata
      ? ofFlag('--metadata')
      : optionsOf('--metadata', metadataToName(controller, cluster, metadata))),
    ...(cluster.ignoreFormat ? [{ flag: '--ignore-format' }] : []),
  ];
}

/** Returns no paths if they are the Raft directories on the volumes, which a diagnosis finds by itself. */
function metadataToName(
  { disk }: Controller,
  { hosts, nodes }: CheckedCluster['cluster'],
  metadata: readonly string[],
): readonly string[] {
  if (hosts.size > 0) return metadata;
  const onVolumes = findRaftDirectories(disk, nodes).map((path) => resolve(path));
  return metadata.every((path) => onVolumes.includes(resolve(path))) ? [] : metadata;
}

/** A cluster file with old names is replaced by `--node` options, unless only the file can reach its nodes. */
function withNewNames(
  { note }: Controller,
  { plan: { renamedNodes = [] }, nodes, hosts }: Omit<PlanRunRequest, 'apply'>,
  options: readonly GivenOption[],
): readonly GivenOption[] {
  const oldNames = oldNamesOf(
    renamedNodes,
    nodes.map(({ node }) => node),
  );
  const nameOf = (node: string): string => newNameOf(renamedNodes, oldNames.get(node) ?? node);
  if (nodes.every(({ node }) => nameOf(node) === node)) return options;

  const file = options.find(({ cluster }) => cluster !== undefined)?.cluster;
  if (file !== undefined) note(`Change the node names in ${file} before you use it again.`);
  if (file !== undefined && hosts.size > 0) return options;

  return options.map(({ flag, value, target, hostOptions }) => ({
    flag,
    ...(value !== undefined && { value: renameNodeValue(value, nameOf) }),
    ...(target && { target }),
    ...(hostOptions && { hostOptions }),
  }));
}
