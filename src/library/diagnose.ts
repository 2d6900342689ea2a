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
  /** What to do, for a person. */
  readonly what: string;
}

export interface DiagnoseOptions
  extends ReadingOptions, Pick<inner.DiagnoseRequest, 'running' | 'wholeCopies' | 'backfill'> {
  /** Nodes whose copies are lost for good: the others are to do without them. */
  readonly without?: OneOrMore;
}

export interface Diagnosis extends inner.Diagnosis {
  readonly steps: readonly DiagnosisStep[];
}

/**
 * What is wrong with the copies of a cluster, and what to do in which order, as `malachi diagnose` tells it. Changes nothing.
 *
 * @throws InvalidInputError for bad options and documents. What cannot be read is among the answer's errors.
 */
export async function diagnose(options: DiagnoseOptions): Promise<Diagnosis> {
  const operation = await import('../operations/diagnose/diagnose.js');
  const { stepText } = await import('../output/diagnosis/step-text.js');
  const { running, wholeCopies, backfill } = options;
  const without = listOf('without', options.without);
  const answer = await operation.diagnose(
    nodeDisk,
    { ...clusterOf(options), running, without, wholeCopies, backfill },
    runnerOf(options),
    options.progress,
  );
  return { ...answer, steps: answer.steps.map((step) => ({ ...step, what: stepText(step) })) };
}
