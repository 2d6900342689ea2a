/* The steps that a situation requires before any repair or start. */
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { FULL_STOP_REASONS } from '../../nodes/rejoin/reasons.js';
import { isRaftHealthy } from '../../nodes/start/decide-start.js';
import { addAbsentNodeSteps, addRaftMetadataStep, fetchMetadataCommands } from './input-steps.js';
import { copiesWhere, type TargetCopy } from './target-copies.js';
import { APPLY, type StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';

/** Returns whether it has added a step. If so, all other work waits for the next diagnosis. */
export function addSituationSteps(
  steps: StepList,
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): boolean {
  const { situation, running, start } = inputs;
  const hasWork = segments.length + situation.down.length > 0 || !isRaftHealthy(start);
  switch (situation.kind) {
    case 'unread':
      addAbsentNodeSteps(steps, segments, inputs);
      return inputs.absent.length > 0;
    case 'unobserved':
      if (hasWork) steps.add({ action: 'observe_nodes', nodes: situation.nodes });
      return hasWork;
    case 'unwritable':
      steps.add({ action: 'make_writable', nodes: situation.nodes });
      return true;
    case 'behind':
      steps.add({ action: 'revive_nodes', nodes: situation.nodes });
      return true;
    case 'stale_metadata':
      addRaftMetadataStep(steps, { ...inputs, prefersOwnState: true });
      return true;
    case 'stop_one': {
      const keepRunning = running.filter((node) => node !== situation.node);
      steps.add({ action: 'stop', nodes: [situation.node], keepRunning });
      // A bad index does not delay a start, so the verdict on the stopped node would leave it as it is.
      const badIndexes = copiesWhere(
        segments,
        ({ node, state }) => node === situation.node && state === 'bad_index',
      );
      addReindexStep(steps, situation.node, badIndexes, inputs);
      return true;
    }
    case 'stop_all': {
      const commands = fetchMetadataCommands(inputs);
      const reason = inputs.nodes.size > 1 ? FULL_STOP_REASONS[situation.reason] : null;
      steps.add({ action: 'refresh_metadata', cause: 'running', commands });
      steps.add({ action: 'stop', nodes: running, ...(reason && { obstacles: [reason] }) });
      addAbsentNodeSteps(steps, segments, inputs);
      return true;
    }
    case 'offline':
    case 'serving':
    case 'all_running':
      return false;
  }
}

/** The options of the diagnosis that follows those steps. */
export function situationFlags({ situation: { kind }, needsSudo, isQuick }: StepInputs): string[] {
  const quick = isQuick ? ['--quick'] : [];
  // Without that option, nodes that are only assumed to run would count as stopped.
  if (kind === 'stale_metadata' || kind === 'unwritable' || kind === 'behind')
    return [...quick, '--running'];
  if (kind !== 'unobserved' && kind !== 'stop_one') return [];
  return [...quick, ...(needsSudo ? ['--sudo'] : [])];
}

/** Rebuilds the bad indexes and manifests of copies on one stopped node. */
export function addReindexStep(
  steps: StepList,
  node: string,
  copies: readonly TargetCopy[],
  { isRemote, inputOptions }: StepInputs,
): void {
  const operands = copies.flatMap(({ copy }) => copy.directory ?? []);
  const options = [
    ...inputOptions.filter(({ flag }) => flag === '--ignore-format').map(({ flag }) => ({ flag })),
    APPLY,
  ];
  steps.addFor(copies, {
    action: 'reindex',
    host: isRemote ? node : null,
    commands: [{ name: 'reindex', operands, options }],
  });
}
