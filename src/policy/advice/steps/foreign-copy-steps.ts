/* Removes the copies that a node could serve in place of live records. See `ForeignCopy` and `dangerousLeftovers`. */
import { join } from 'node:path';
import type { CopyDiagnosis, SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';
import { foreignKindOf } from '../../segment/assess/repair-preview.js';
import { SET_ASIDE, copyAsideCommands } from './backups.js';
import { backupLocationOn, byHost, repairPreviewFor, type StepInputs } from './step-inputs.js';
import type { StepList } from './step-list.js';
import { copiesThatNeed, type TargetCopy } from './target-copies.js';
import { countOffsets } from '../../../basics/offset-ranges.js';

/** Omits the segments with a conflict, whose choices move the stray copies, and those with doubtful metadata. */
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
  for (const [isExpired, group] of Map.groupBy(
    targets,
    (one) => kindOf(one, inputs) === 'expired',
  )) {
    for (const [host, copies] of byHost(group, inputs)) {
      const location = { ...backupLocationOn(host, inputs), run: join(SET_ASIDE, inputs.run) };
      const lostRecords = copies.map(({ copy }) => countRecords(copy)).reduce((a, b) => a + b, 0n);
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
  if (inputs.dangerous.get(segment) === 'expired') return 'expired';
  return foreignKindOf(repairPreviewFor(segment, inputs), copy.node);
}

function countRecords({ records, behindDamage }: CopyDiagnosis): bigint {
  const afterCorruption = countOffsets(behindDamage);
  return records === null ? afterCorruption : records + afterCorruption;
}
