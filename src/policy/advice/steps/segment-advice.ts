import type { NextCommand } from '../../../basics/next-command.js';
import { BEFORE_A_STOP } from '../../../basics/stop-advice.js';
import { renderCommand, type GivenOption } from '../../commands/command-call.js';
import { diagnoseCall } from '../../commands/diagnose-call.js';
import { StepList } from './step-list.js';
import { does, type Step } from './step.js';

interface Advice {
  readonly steps: readonly Step[];
  readonly next?: readonly NextCommand[];
}

/**
 * Replaces the advice for one segment with a diagnosis of the cluster, if it would stop running nodes. One segment
 * cannot show which nodes must stop. Example: n3 is down and lags, which needs only its start.
 *
 * @param inputs the options that select the cluster.
 */
export function withoutStop<T extends Advice & { readonly running: readonly string[] }>(
  advice: T,
  inputs: readonly GivenOption[],
): T {
  const needsStop = advice.steps.some(does('stop', 'create_plan'));
  if (advice.running.length === 0 || !needsStop) return advice;

  const call = diagnoseCall({ options: inputs });
  const steps = new StepList();
  steps.add({ action: 'diagnose', commands: [call] });
  const next = [{ command: renderCommand(call), dataLoss: false, reason: `${BEFORE_A_STOP}.` }];
  return { ...advice, steps: steps.all, ...(advice.next && { next }) };
}
