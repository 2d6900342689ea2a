/* The advice for data that a newer server wrote. An upgrade of malachi comes first, and no step starts or stops a node. */
import { diagnoseStep, fetchMetadataCommands } from './input-steps.js';
import type { StepInputs } from './step-inputs.js';
import { StepList } from './step-list.js';
import type { Step } from './step.js';

/**
 * Whether the segments without newer data can still be repaired. On running nodes, a repair begins with a stop, and
 * only all of a node's data shows whether the node could start again. By uncertain metadata, a live segment can look unlisted.
 */
export function canAdviseBesideNewerData(
  inputs: Pick<StepInputs, 'running' | 'newerRaft'>,
): boolean {
  return inputs.running.length === 0 && inputs.newerRaft !== 'metadata';
}

export function addUpgradeStep(steps: StepList, { newerData }: StepInputs): void {
  if (newerData.length > 0) steps.add({ action: 'upgrade', obstacles: newerData });
}

/** All the steps, if no other advice is possible. */
export function upgradeSteps(inputs: StepInputs): Step[] {
  const steps = new StepList();
  addUpgradeStep(steps, inputs);
  if (inputs.newerRaft !== 'metadata') return steps.all;

  steps.add({ action: 'replace_metadata', commands: fetchMetadataCommands(inputs) });
  const others = inputs.inputOptions.filter(({ flag }) => flag !== '--ra-dir');
  const { commands } = diagnoseStep(steps, [], { ...inputs, inputOptions: others, absent: [] });
  steps.add({ action: 'diagnose', commands });
  return steps.all;
}
