import { sealWarnings } from '../control-plane/lost-safeguards.js';
import type { NextCommand } from '../basics/next-command.js';
import { nodeDisk } from '../disk/node-disk.js';
import type { Diagnosis as FullDiagnosis } from '../operations/diagnose/diagnosis.js';
import type { DiagnoseRequest } from '../operations/diagnose/survey.js';
import { commandArgv } from '../policy/commands/command-call.js';
import type { FlatStep } from '../output/diagnosis/step-document.js';
import type { ClusterFields } from '../output/diagnosis/diagnosis-document.js';
import {
  warnerOf,
  parseClusterOptions,
  listOf,
  READING_OPTIONS,
  requireKnownOptions,
  runnerOf,
  type HostOptions,
  type OneOrMore,
  type ReadingOptions,
} from './cluster-options.js';
import { isRemote } from '../operations/cluster/cluster.js';
import { unlessInterrupted } from '../operations/apply/unless-interrupted.js';
import type { ClusterRequest } from '../operations/hosts/survey-hosts.js';
import type { Controller } from '../remote/transport/host.js';

/** A recovery step. Each command is an argument list. */
export type DiagnosisStep = FlatStep<readonly string[]>;

export interface DiagnoseOptions
  extends
    ReadingOptions,
    HostOptions,
    Pick<DiagnoseRequest, 'running' | 'wholeCopies' | 'backfill'> {
  /** Permanently lost nodes. Recovery is planned without their replicas. */
  readonly without?: OneOrMore;
}

export interface Diagnosis
  extends ClusterFields, Pick<FullDiagnosis, 'takenAt' | 'segments' | 'summary' | 'errors'> {
  readonly steps: readonly DiagnosisStep[];
  /** The commands that can be run now, best first. */
  readonly next: readonly NextCommand[];
}

const KNOWN_OPTIONS = [
  ...READING_OPTIONS,
  ...(['hosts', 'sudo', 'remoteProgram', 'parallel', 'timeoutSeconds'] as const),
  ...(['running', 'without', 'wholeCopies', 'backfill'] as const),
] satisfies (keyof DiagnoseOptions)[];

/**
 * Finds a cluster's problems and lists the recovery steps in order, like `malachi diagnose`.
 * Changes nothing.
 *
 * @throws InvalidInputError for invalid options or input files. Unreadable copies are reported in
 *   the result's `errors`.
 */
export async function diagnose(options: DiagnoseOptions): Promise<Diagnosis> {
  requireKnownOptions(options, KNOWN_OPTIONS);
  const { running, wholeCopies, backfill } = options;
  const without = listOf('without', options.without);
  const { withController, resolveOptions, ON_VOLUMES } = await import('./hosts.js');
  return withController(options, async (controller) => {
    const base = { ...parseClusterOptions(options), running, without, wholeCopies, backfill };
    const cluster = await resolveOptions(controller, options, { search: ON_VOLUMES, without });
    const request = { ...base, ...cluster };
    const diagnosis = await unlessInterrupted(controller.disk, {
      diagnose: () => diagnoseCluster(controller, request, options),
      connect: () => Promise.resolve({ controller, cluster: request }),
      report: (interruption) => interruption,
    });
    sealWarnings(diagnosis).forEach(warnerOf(options));
    return withStepTexts(diagnosis);
  });
}

async function diagnoseCluster(
  controller: Controller,
  request: ClusterRequest,
  options: DiagnoseOptions,
): Promise<FullDiagnosis> {
  if (isRemote(request)) {
    const { diagnoseHosts } = await import('../operations/hosts/diagnose-hosts.js');
    // A host that is named in `hosts` must answer.
    const failedHosts = options.targets === undefined ? undefined : request.failedHosts;
    return diagnoseHosts(controller, { ...request, failedHosts });
  }
  const operation = await import('../operations/diagnose/diagnose.js');
  const local = { ...request, hosts: undefined };
  const result = await operation.diagnose(nodeDisk, local, runnerOf(options), options.progress);
  const { withNextCommands } = await import('../operations/plan/advise.js');
  return withNextCommands(controller, result, request);
}

export async function withStepTexts(result: FullDiagnosis): Promise<Diagnosis> {
  const { flatStep } = await import('../output/diagnosis/step-document.js');
  const { clusterFields } = await import('../output/diagnosis/diagnosis-document.js');
  const { takenAt, segments, next = [], summary, errors } = result;
  const steps = result.steps.map((step) => flatStep(step, commandArgv));
  return { takenAt, segments, ...clusterFields(result), steps, next, summary, errors };
}
