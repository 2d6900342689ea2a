import { nodeDisk } from '../disk/node-disk.js';
import type * as inner from '../operations/diagnose/diagnose.js';
import { commandArgv } from '../policy/common/command-call.js';
import type { Choice, Step } from '../policy/runbook/step.js';
import {
  clusterOf,
  listOf,
  runnerOf,
  type HostOptions,
  type OneOrMore,
  type ReadingOptions,
} from './cluster-options.js';

interface WithArguments {
  /** The argument list of each command. Empty for a manual step. */
  readonly commands: readonly (readonly string[])[];
}

export interface DiagnosisStep extends Omit<Step, 'commands' | 'choices'>, WithArguments {
  /** Commands that require an operator's decision and must never run automatically. */
  readonly choices?: readonly (Omit<Choice, 'commands'> & WithArguments)[];
  /** Human-readable description of the step. */
  readonly what: string;
}

export interface DiagnoseOptions
  extends
    ReadingOptions,
    HostOptions,
    Pick<inner.DiagnoseRequest, 'running' | 'wholeCopies' | 'backfill'> {
  /** Permanently lost nodes. Recovery is planned without their replicas. */
  readonly without?: OneOrMore;
}

export interface Diagnosis extends Omit<inner.Diagnosis, 'steps'> {
  readonly steps: readonly DiagnosisStep[];
}

/**
 * Finds a cluster's problems and lists the recovery steps in order, like `malachi diagnose`.
 * Changes nothing.
 *
 * @throws InvalidInputError for invalid options or input files. Unreadable copies are reported in
 *   the result's `errors`.
 */
export async function diagnose(options: DiagnoseOptions): Promise<Diagnosis> {
  const { running, wholeCopies, backfill } = options;
  const without = listOf('without', options.without);
  const request = { ...clusterOf(options), running, without, wholeCopies, backfill };
  if (options.hosts && Object.keys(options.hosts).length > 0) {
    const { controllerOf, hostsOf } = await import('./hosts.js');
    const { diagnoseHosts } = await import('../operations/plan/diagnose-hosts.js');
    return withStepTexts(
      await diagnoseHosts(controllerOf(options), { ...request, ...hostsOf(options) }),
    );
  }
  const operation = await import('../operations/diagnose/diagnose.js');
  return withStepTexts(
    await operation.diagnose(nodeDisk, request, runnerOf(options), options.progress),
  );
}

export async function withStepTexts(result: inner.Diagnosis): Promise<Diagnosis> {
  const { stepText } = await import('../output/diagnosis/step-text.js');
  const steps = result.steps.map((step): DiagnosisStep => {
    const { choices, ...rest } = step;
    return {
      ...withArguments(rest),
      ...(choices && { choices: choices.map(withArguments) }),
      what: stepText(step),
    };
  });
  return { ...result, steps };
}

function withArguments<T extends Pick<Step, 'commands'>>(
  step: T,
): Omit<T, 'commands'> & WithArguments {
  return { ...step, commands: step.commands.map(commandArgv) };
}
