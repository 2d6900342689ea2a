/* Removes the copies that healing could adopt in place of a segment's live records. See `ForeignCopy`. */
import { join } from 'node:path';
import { groupBy } from '../../basics/lists.js';
import type { SegmentDiagnosis } from '../assess/diagnose-segment.js';
import { foreignKindOf } from '../assess/repair-preview.js';
import { SET_ASIDE, copyAsideCommands } from './backups.js';
import { backupLocationOn, byHost, repairPreviewFor, type StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';
import { copiesThatNeed, type TargetCopy } from './target-copies.js';

/** Omits the segments with a conflict, whose choices move every stray copy, and those with doubtful metadata. */
export function foreignCopiesToMove(
  segments: readonly SegmentDiagnosis[],
  inputs: StepInputs,
): TargetCopy[] {
  const certain = segments.filter(
    ({ segment, conflictRecords }) => conflictRecords === 0n && !inputs.staleness.has(segment),
  );
  return copiesThatNeed(certain, 'keep').filter((target) => kindOf(target, inputs) !== null);
}

export function addForeignCopySteps(
  steps: StepList,
  targets: readonly TargetCopy[],
  inputs: StepInputs,
): void {
  for (const [isExpired, group] of groupBy(targets, (one) => kindOf(one, inputs) === 'expired')) {
    for (const [host, copies] of byHost(group, inputs)) {
      const location = { ...backupLocationOn(host, inputs), run: join(SET_ASIDE, inputs.run) };
      const lostRecords = copies
        .flatMap(({ copy }) => copy.records ?? [])
        .reduce((a, b) => a + b, 0n);
      steps.addFor(copies, {
        action: 'move_foreign_copies',
        host,
        commands: copyAsideCommands(copies, location, 'move'),
        ...(!isExpired && { removesData: true, lostRecords }),
      });
    }
  }
}

function kindOf({ segment, copy }: TargetCopy, inputs: StepInputs) {
  return foreignKindOf(repairPreviewFor(segment, inputs), copy.node);
}
