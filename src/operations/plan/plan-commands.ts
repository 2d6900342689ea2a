import { optionsOf, type CommandCall, type GivenOption } from '../../policy/common/command-call.js';
import { inputsOfRequest, type Diagnosis } from '../diagnose/diagnose.js';
import { stepsWithPlan, type PlanCommands } from '../../policy/plan/plan-steps.js';
import { reconstructionOptions } from '../../policy/plan/actions.js';
import type { ClusterPlan, PlanChoices } from '../../policy/plan/plan.js';
import type { ClusterRequest } from './survey-hosts.js';

/** A request for a plan, as the operator would type it. */
export interface PlanInvocation extends ClusterRequest {
  /** The path of the plan. */
  readonly out: string;
  readonly choices: PlanChoices;
  /** Paths of backups on the controller. */
  readonly donors?: readonly string[];
}

/** Builds the commands that the recovery steps suggest. `apply` is empty without a plan. */
export function planCommands(request: PlanInvocation, plan?: ClusterPlan): PlanCommands {
  const { out, choices, without = [], backfill } = request;
  const inputs = request.inputs ?? inputsOfRequest(request);
  const planOptions = [
    ...(request.quick ? [{ flag: '--quick' }] : []),
    { flag: '--plan-out', value: out },
    ...(choices.rebuildRaft
      ? [{ flag: choices.salvageRaft ? '--salvage-raft' : '--rebuild-raft' }]
      : []),
    ...optionsOf('--raft-group', choices.raftGroup ? [choices.raftGroup] : []),
    ...optionsOf(
      '--rename-node',
      (choices.renameNodes ?? []).map(({ from, to }) => `${from}=${to}`),
    ),
    ...optionsOf('--raft-history', choices.raftHistory ?? []),
    ...optionsOf('--donor', request.donors ?? []),
    ...optionsOf(
      '--prefer',
      choices.prefer.map(({ segment, node }) => `${segment}=${node}`),
    ),
    ...(choices.healBits && choices.splice
      ? []
      : [{ flag: '--no-reconstruct' }, ...reconstructionOptions(choices)]),
    ...optionsOf('--discard-unproven', choices.discardUnproven ?? []),
    ...optionsOf('--fill-lost', choices.fillLost),
    ...optionsOf('--trust-metadata', choices.trustMetadata),
  ];
  const cluster = [...inputs, ...optionsOf('--without', without)];
  if (backfill === true) cluster.push({ flag: '--backfill' });
  // Of the inputs, `apply` needs only those that say how to reach the hosts.
  const clusterFile = inputs.filter(
    ({ flag, cluster, target }) =>
      flag === '--node' &&
      (cluster !== undefined || (target !== undefined && request.hosts.size > 0)),
  );
  const apply = (options: readonly GivenOption[]): CommandCall => ({
    name: 'apply',
    operands: [out],
    options: [...clusterFile, ...options],
  });
  return {
    planOptions,
    diagnose: (options) => ({
      name: 'diagnose',
      options: [...cluster, ...planOptions, ...options],
    }),
    apply: plan ? [apply([]), apply([...confirmations(plan), { flag: '--apply' }])] : [],
  };
}

const DEFAULT_PLAN = 'plan.json';
const NO_CHOICES = { prefer: [], fillLost: [], trustMetadata: [], healBits: true, splice: true };

/**
 * Replaces the steps that change copies with the step that creates a plan. Steps that need the operator
 * to carry files between hosts stay as they are, because a plan cannot use inventory files.
 */
export function offeringPlan(
  diagnosis: Diagnosis,
  cluster: Omit<ClusterRequest, 'hosts'> & Partial<Pick<ClusterRequest, 'hosts'>>,
  out = DEFAULT_PLAN,
): Diagnosis {
  const { hosts = new Map(), inventories = [] } = cluster;
  const isManual = inventories.length > 0 || diagnosis.steps.some(({ fetch }) => fetch);
  if (hosts.size === 0 && isManual) return diagnosis;
  const commands = planCommands({ ...cluster, hosts, out, choices: NO_CHOICES });
  return { ...diagnosis, steps: stepsWithPlan(diagnosis.steps, commands, null) };
}

/** The options that confirm the volumes that the plan doubts. */
export function confirmations({ nodes }: Pick<ClusterPlan, 'nodes'>): GivenOption[] {
  return optionsOf(
    '--confirm-volume',
    nodes.flatMap(({ node, volumeDoubt }) => (volumeDoubt ? node : [])),
  );
}
