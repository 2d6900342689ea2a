import { nodeDisk } from '../disk/node-disk.js';
import type * as inner from '../operations/diagnose/diagnose.js';
import type { Step } from '../policy/runbook/step.js';
import {
  clusterOf,
  listOf,
  runnerOf,
  type OneOrMore,
  type ReadingOptions,
} from './cluster-options.js';

export interface DiagnosisStep extends Step {
  /** Human-readable description of the step. */
  readonly what: string;
}

export interface DiagnoseOptions
  extends ReadingOptions, Pick<inner.DiagnoseRequest, 'running' | 'wholeCopies' | 'backfill'> {
  /** Permanently lost nodes. Recovery is planned without their replicas. */
  readonly without?: OneOrMore;
}

export interface Diagnosis extends inner.Diagnosis {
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
  const operation = await import('../operations/diagnose/diagnose.js');
  const { stepText } = await import('../output/diagnosis/step-text.js');
  const { running, wholeCopies, backfill } = options;
  const without = listOf('without', options.without);
  const result = await operation.diagnose(
    nodeDisk,
    { ...clusterOf(options), running, without, wholeCopies, backfill },
    runnerOf(options),
    options.progress,
  );
  return { ...result, steps: result.steps.map((step) => ({ ...step, what: stepText(step) })) };
}
