/* Gathers the facts from which `policy/next` decides the next command. */
import { basename, dirname, resolve } from 'node:path';
import type { Disk } from '../../disk/disk.js';
import { pathExists } from '../../disk/durable.js';
import { describeTarget } from '../../engine/cluster/describe-target.js';
import { RefusedError, isExpected, orNull } from '../../errors.js';
import { commandArgv, type Command } from '../../policy/common/command-call.js';
import { DEFAULT_PLAN } from '../../policy/common/plan-defaults.js';
import { hostTarget, likelyRoot, volumePathOf } from '../../policy/naming/other-volumes.js';
import {
  adviseAfterDiagnosis,
  adviseAfterRefusal,
  type NextFacts,
} from '../../policy/next/after-diagnosis.js';
import type { GuessedTargets } from '../../policy/next/missing-nodes.js';
import { isChangeStep, stepsWithPlan } from '../../policy/plan/plan-steps.js';
import type { PlanChoices } from '../../policy/plan/plan.js';
import { RebuildRefusal } from '../../policy/raft-merge/histories.js';
import { hostCommand, type RemoteDefaults } from '../../remote/transport/host-command.js';
import type { Diagnosis } from '../diagnose/diagnose.js';
import { planCommands, type PlanInvocation } from './plan-commands.js';
import type { ClusterRequest } from '../hosts/survey-hosts.js';
import { takesInventory } from '../../policy/runbook/step.js';
import { unlessLocked } from '../diagnose/locked-cluster.js';
import { NO_VOLUME } from '../../policy/naming/layout.js';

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
  const usesInventories = request.hosts.size === 0 && Boolean(cluster.inventories?.length);
  if (usesInventories)
    return { ...advised, steps: diagnosis.steps, operatorSteps: diagnosis.steps };
  const isManual = request.hosts.size === 0 && diagnosis.steps.some(takesInventory);
  return isManual ? { ...advised, steps: diagnosis.steps } : advised;
}

/** Like `offeringPlan`, but the steps remain the individual commands. */
export function withNextCommands(
  services: Services,
  diagnosis: Diagnosis,
  cluster: AnyCluster,
): Diagnosis {
  return { ...offeringPlan(services, diagnosis, cluster), steps: diagnosis.steps };
}

/** Adds the next commands to a diagnosis whose steps `stepsWithPlan` has rewritten. */
export function withAdvice(
  services: Services,
  diagnosis: Diagnosis,
  request: PlanInvocation,
  outcome: Pick<NextFacts, 'after' | 'planned' | 'decisions' | 'preventsLoss'>,
): Diagnosis {
  const { steps, running, without, inventoryRoots } = diagnosis;
  const inventoried = request.inventories?.length ? (inventoryRoots ?? []) : [];
  const advice = adviseAfterDiagnosis({
    ...outcome,
    steps,
    running,
    without,
    commands: planCommands(request),
    inventoried: inventoried.map(({ node }) => node),
    targetsOf: (nodes) => guessTargets(services.disk, request, nodes, inventoried),
    onHost: (node, command) => commandOnNode(services, request, node, command),
  });
  return unlessLocked({ ...diagnosis, ...advice });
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

/** @param inventoried nodes whose log directories are known, but which are no targets. */
export function guessTargets(
  disk: Disk,
  { nodes: volumes, hosts }: ClusterRequest,
  nodes: readonly string[],
  inventoried: ClusterRequest['nodes'],
): GuessedTargets {
  const [model] = [...volumes, ...inventoried];
  if (!model) return { local: null, remote: null };
  const access = hosts.get(model.node);
  const isLocal = !access && volumes.includes(model);
  const guesses = nodes.map(
    (node) =>
      inventoried.find((one) => one.node === node) ?? { node, root: likelyRoot(node, model) },
  );
  const destination = access && 'ssh' in access ? access.ssh : '';
  const remote = guesses.flatMap(
    ({ node, root }) =>
      hostTarget({ node, root: isLocal ? resolve(root) : root }, destination) ?? [],
  );
  const local = guesses
    .filter(({ root }) => isLocal && root !== model.root && pathExists(disk, volumePathOf(root)))
    .map(({ root }) => volumePathOf(root));
  if (isLocal && local.length === 0 && nodes.length === 1)
    local.push(...blankSiblings(disk, volumes));
  const ifComplete = (targets: string[]) => (targets.length === nodes.length ? targets : null);
  // A command prefix cannot be derived for another node.
  const isDerivable = !access || 'ssh' in access;
  return { local: ifComplete(local), remote: isDerivable ? ifComplete(remote) : null };
}

/** Lists the empty directories in the common parent of the volumes. Each may be a replaced disk. */
function blankSiblings(disk: Disk, nodes: ClusterRequest['nodes']): string[] {
  const volumes = nodes.map(({ root }) => volumePathOf(root));
  const [parent, other] = new Set(volumes.map((path) => dirname(path)));
  if (parent === undefined || other !== undefined || volumes.length < 2) return [];
  return (orNull(() => describeTarget(disk, parent), isExpected) ?? []).flatMap(
    ({ path, isBlank, obstacle }) =>
      isBlank && obstacle === null && !NO_VOLUME.test(basename(path)) && !volumes.includes(path)
        ? path
        : [],
  );
}
