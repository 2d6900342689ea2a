import {
  optionsOf,
  type CommandCall,
  type GivenOption,
} from '../../policy/commands/command-call.js';
import { diagnoseCall } from '../../policy/commands/diagnose-call.js';
import { inputsOfRequest } from '../diagnose/gather-step-inputs.js';
import type { PlanCommands } from '../../policy/advice/plan/plan-steps.js';
import { reconstructionOptions } from '../../policy/advice/plan/actions.js';
import type { ClusterPlan, PlanChoices } from '../../policy/advice/plan/plan.js';
import type { ClusterRequest } from '../hosts/survey-hosts.js';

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
  const isNew = ({ flag, value }: GivenOption): boolean =>
    planOptions.every((given) => given.flag !== flag || given.value !== value);
  const cluster = { options: inputs, without, backfill };
  // Of the inputs, `apply` needs only those that say how to reach the hosts.
  const targets = nodeOptions(
    inputs,
    ({ cluster, target }) =>
      cluster !== undefined || (target !== undefined && request.hosts.size > 0),
  );
  const apply = (options: readonly GivenOption[]): CommandCall => ({
    name: 'apply',
    operands: [out],
    options: [...targets, ...options],
  });
  return {
    planOptions,
    diagnose: (options) => diagnoseCall(cluster, [...planOptions, ...options.filter(isNew)]),
    check: diagnoseCall(cluster, request.running ? [{ flag: '--running' }] : []),
    apply: plan ? [apply([]), apply([...confirmations(plan), { flag: '--apply' }])] : [],
  };
}

/** The command that applies a plan. It repeats the targets, even those that the plan records. */
export function applyCall(request: PlanInvocation, plan: ClusterPlan): CommandCall {
  const nodes = nodeOptions(
    request.inputs ?? [],
    ({ cluster, target }) => (cluster ?? target) !== undefined,
  );
  const options = [...nodes, ...confirmations(plan), { flag: '--apply' }];
  return { name: 'apply', operands: [request.out], options };
}

/** `apply` takes either all nodes or none. */
function nodeOptions(
  inputs: readonly GivenOption[],
  isNeeded: (option: GivenOption) => boolean,
): GivenOption[] {
  const nodes = inputs.filter(({ flag }) => flag === '--node');
  return nodes.some(isNeeded) ? nodes : [];
}

/** The options that confirm the volumes that the plan doubts. */
export function confirmations({ nodes }: Pick<ClusterPlan, 'nodes'>): GivenOption[] {
  return optionsOf(
    '--confirm-volume',
    nodes.flatMap(({ node, volumeDoubt }) => (volumeDoubt ? node : [])),
  );
}
