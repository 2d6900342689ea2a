/* The steps for copies that were supplied but not checked: because of an error, or because their seal has lost offsets. */
import { isSealedByOperator } from '../../../control-plane/listed-segment.js';
import { lostOffsetsText } from '../../metadata/lost-offsets.js';
import type { StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';
import { obstaclesTo, type TargetCopy } from './target-copies.js';

export function addUnreadCopySteps(
  steps: StepList,
  copies: readonly TargetCopy[],
  { sealedWithLoss = [], snapshot }: StepInputs,
): void {
  const segments = new Set(sealedWithLoss);
  const withErrors = copies.filter(({ segment }) => !segments.has(segment));
  steps.addFor(withErrors, { action: 'fix_errors', obstacles: obstaclesTo(withErrors) });

  const withLoss = copies.filter(({ segment }) => segments.has(segment));
  const obstacles = [...new Set(withLoss.map(({ segment }) => segment))].map((segment) =>
    lostOffsetsText(segment, snapshot?.byName.get(segment)),
  );
  steps.addFor(withLoss, { action: 'leave_lost_offsets', obstacles });
}

/**
 * No step can change a segment with lost offsets, so waiting for one would keep a stopped cluster down.
 * The start still waits for an operator's seal, at which a node truncates its copy, and for an unlisted segment,
 * which a node may delete or serve in place of another.
 */
export function needsOnlyStart(
  segment: string,
  { sealedWithLoss = [], running, snapshot }: StepInputs,
): boolean {
  if (running.length > 0 || !sealedWithLoss.includes(segment)) return false;
  const entry = snapshot?.byName.get(segment);
  return entry !== undefined && !isSealedByOperator(entry);
}

/** Whether segments that need only a start are the only other findings. */
export function hasOnlyStartLeft(inputs: StepInputs): boolean {
  const { sealedWithLoss = [], otherFindings } = inputs;
  const segments = sealedWithLoss.filter((segment) => needsOnlyStart(segment, inputs));
  return segments.length > 0 && segments.length === otherFindings.length;
}
