import type { GivenOption } from '../common/command-call.js';
import { StepList } from './step-list.js';
import { does, type Step } from './step.js';

/**
 * Replaces the steps for one segment with a diagnosis of the cluster, if they would stop nodes. One segment cannot
 * show which nodes must stop. Example: n3 is down and lags, which needs only its start, and no stop of n1 and n2.
 *
 * @param inputs the options that select the cluster.
 */
export function withoutStop(
  steps: readonly Step[],
  inputs: readonly GivenOption[],
): readonly Step[] {
  if (!steps.some(does('stop'))) return steps;
  const list = new StepList();
  list.add({ action: 'diagnose', commands: [{ name: 'diagnose', options: inputs }] });
  return list.all;
}
