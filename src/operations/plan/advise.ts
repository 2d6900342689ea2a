/* Gathers the facts from which `policy/advice/next` decides the next command. */
import type { Disk } from '../../disk/disk.js';
import { RefusedError } from '../../errors.js';
import {
  commandArgv,
  hasOption,
  withOptions,
  type Command,
  type CommandCall,
} from '../../policy/commands/command-call.js';
import { DEFAULT_PLAN } from '../../policy/commands/plan-defaults.js';
import {
  adviseAfterDiagnosis,
  adviseAfterRefusal,
} from '../../policy/advice/next/after-diagnosis.js';
import { isChangeStep, stepsWithPlan } from '../../policy/advice/plan/plan-steps.js';
import type { PlanChoices } from '../../policy/advice/plan/plan.js';
import { RebuildRefusal } from '../../policy/raft/merge/histories.js';
import { hostCommand, type RemoteDefaults } from '../../remote/transport/host-command.js';
import type { Diagnosis } from '../diagnose/diagnosis.js';
import { planCommands, type PlanInvocation } from './plan-commands.js';
import type { ClusterRequest } from '../hosts/survey-hosts.js';
import { takesInventory } from '../../policy/advice/steps/step.js';
import { unlessLocked } from '../diagnose/locked-cluster.js';
import { isRemote } from '../cluster/cluster.js';
import { guessTargets } from '../cluster/guess-targets.js';
import { adviseRejoin, keepsServing } from '../../policy/advice/next/after-rejoin.js';
import { renumbered } from '../../policy/advice/steps/step-list.js';
import { isRaftHealthy } from '../../policy/nodes/start/decide-start.js';
import type { NextFacts } from '../../policy/advice/next/next-facts.js';

type Services = RemoteDefaults & { readonly disk: Disk };
type AnyCluster = Omit<ClusterRequest, 'hosts'> & Partial<Pick<ClusterRequest, 'hosts'>>;

export const NO_CHOICES: PlanChoices = {
  prefer: [],
  fillLost: [],
  trustMetadata: [],
  healBits: true,
  splice: true,
};

/**
 * Adds the next commands to a diagnosis that wrote no plan. The step that creates a plan replaces the steps that
 * change copies, unless they need the operator to carry files between hosts.
 *
 * @param out the path to suggest for the plan.
 */
export function offeringPlan(
  services: Services,
  diagnosis: Diagnosis,
  cluster: AnyCluster,
  out = DEFAULT_PLAN,
): Diagnosis {
  const request = { ...cluster, hosts: cluster.hosts ?? new Map(), out, choices: NO_CHOICES };
  if (keepsServing(diagnosis)) {
    const onHost: NextFacts['onHost'] = (node, command) =>
      commandOnNode(services, request, node, command);
    const finalCheck = planCommands({ ...request, running: true }).check;
    return {
      ...diagnosis,
      ...adviseRejoin({ ...diagnosis, onHost, sudoCheck: sudoCheckOf(diagnosis, request) }),
      ...exportFields(diagnosis, request),
      finalCheck,
    };
  }
  const steps = stepsWithPlan(diagnosis.steps, planCommands(request), null);
  const { applied } = cluster;
  const open = new Set(applied?.unresolved.map(({ segment }) => segment));
  const isOnlyDecisions =
    diagnosis.segments.some(({ segment }) => open.has(segment)) &&
    diagnosis.steps
      .filter(isChangeStep)
      .every((step) => step.segments.every((one) => open.has(one)));
  const advised = withAdvice(services, { ...diagnosis, steps }, request, {
    after: applied ? 'apply' : 'diagnose',
    planned: [],
    decisions: isOnlyDecisions ? (applied?.decisions ?? []) : [],
  });
  const usesInventories = !isRemote(request) && Boolean(cluster.inventories?.length);
  if (usesInventories)
    return { ...advised, steps: diagnosis.steps, operatorSteps: diagnosis.steps };
  const isManual = !isRemote(request) && diagnosis.steps.some(takesInventory);
  return isManual ? { ...advised, steps: diagnosis.steps } : advised;
}

function exportFields(
  { deletedTopics }: Diagnosis,
  request: PlanInvocation,
): Pick<Diagnosis, 'exportInputs'> {
  if (!deletedTopics) return {};
  const call = planCommands(request).check;
  return hasOption(call, '--inventory') || !call.options ? {} : { exportInputs: call.options };
}

function sudoCheckOf({ privileges }: Diagnosis, request: PlanInvocation): CommandCall | undefined {
  return privileges === 'sudo'
    ? withOptions(planCommands(request).check, [{ flag: '--sudo' }])
    : undefined;
}

/** Like `offeringPlan`, but the steps remain the individual commands. */
export function withNextCommands(
  services: Services,
  diagnosis: Diagnosis,
  cluster: AnyCluster,
): Diagnosis {
  const advised = offeringPlan(services, diagnosis, cluster);
  return { ...advised, steps: diagnosis.steps, stepsWithPlan: advised.steps };
}

/** Adds the next commands to a diagnosis whose steps `stepsWithPlan` has rewritten. */
export function withAdvice(
  services: Services,
  diagnosis: Diagnosis,
  request: PlanInvocation,
  outcome: Pick<NextFacts, 'after' | 'planned' | 'decisions' | 'preventsLoss'>,
): Diagnosis {
  const { steps, running, without, inventoryRoots, unobservedNodes, start } = diagnosis;
  const inventoried = request.inventories?.length ? (inventoryRoots ?? []) : [];
  const sudoCheck = unobservedNodes && sudoCheckOf(diagnosis, request);
  const advice = adviseAfterDiagnosis({
    sudoCheck,
    hasHiddenNodes: Boolean(unobservedNodes && diagnosis.privileges),
    hasProvenMetadata: start !== undefined && isRaftHealthy(start) && !diagnosis.uncertainSegments,
    ...outcome,
    steps,
    running,
    without,
    commands: planCommands(request),
    inventoried: inventoried.map(({ node }) => node),
    targetsOf: (nodes) => guessTargets(services.disk, request, nodes, inventoried),
    onHost: (node, command) => commandOnNode(services, request, node, command),
  });
  const advised = { ...diagnosis, ...advice, ...exportFields(diagnosis, request) };
  if (!sudoCheck) return unlessLocked(advised);
  const first = {
    action: 'confirm_stopped',
    nodes: unobservedNodes,
    commands: [sudoCheck],
  } as const;
  return unlessLocked({
    ...advised,
    sudoCheck,
    steps: steps.length > 0 ? renumbered([first, ...steps]) : steps,
  });
}

/** Turns a command for a node's host into one that the operator can run here. */
export function commandOnNode(
  services: Services,
  { hosts }: ClusterRequest,
  node: string,
  command: Command,
): Command {
  const access = hosts.get(node);
  if (!access) return command;
  const { commandLine, programLine } = hostCommand(access, services);
  return ('name' in command ? commandLine : programLine)(commandArgv(command));
}

/** Gives a refused rebuild its next commands. Returns any other error as it is. */
export function withWaysOn({ disk }: Services, request: PlanInvocation, error: unknown): unknown {
  if (!(error instanceof RebuildRefusal)) return error;
  const { remedies = [], absent = [] } = error.waysOn;
  const next = adviseAfterRefusal(planCommands(request), remedies, {
    absent,
    targets: guessTargets(disk, request, absent, []),
  });
  return Object.assign(new RefusedError(error.code, error.message), { next });
}
