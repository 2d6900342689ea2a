/* `repair` reconstructs records only on request. It must not discard them just because the request is missing. */
import { count } from '../../basics/counting.js';
import type { Interruptible } from '../../basics/interruptible.js';
import type { Disk } from '../../disk/disk.js';
import { readAndAssessSteps } from '../../engine/repair/assess-segment.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';
import type { SegmentRebuild } from '../../engine/repair/segment-rebuild.js';
import { RefusedError } from '../../errors.js';

/**
 * Plans the repair of a segment, unless it would truncate records that can be reconstructed. Example: one bit has
 * flipped in the last record of an active segment, and no other replica has that record.
 *
 * @throws RefusedError `ERECONSTRUCTIBLE`.
 */
export function* assessKeepingTailsSteps(
  disk: Disk,
  task: RepairTask,
): Interruptible<SegmentRebuild> {
  const planned = yield* readAndAssessSteps(disk, task);
  const { endOffset } = planned;
  if (endOffset === null || !mayTruncateUntried(task, planned)) return planned;

  const reconstruction = { ...task.reconstruction, healBits: true, splice: true };
  const trial = yield* readAndAssessSteps(disk, { ...task, reconstruction });
  if (trial.endOffset === null || trial.endOffset <= endOffset) return planned;

  const records = count(trial.endOffset - endOffset, 'corrupt record');
  throw new RefusedError(
    'ERECONSTRUCTIBLE',
    `the repair would truncate ${records} of ${task.segment} that can be reconstructed, from offset ${endOffset} onward. Add --heal-bits --splice`,
  );
}

/** Whether the repair removes data without having tried both methods of reconstruction on it. */
function mayTruncateUntried(
  { seal, out, reconstruction: { healBits, splice, isDeliberate } }: RepairTask,
  { copies }: SegmentRebuild,
): boolean {
  // A seal shows that records are missing, so such a copy is skipped. With --out, no original changes.
  if (seal || out) return false;
  if (isDeliberate || (healBits && splice)) return false;
  return copies.some(({ assessment }) => assessment?.reasonCode === 'data_loss');
}
