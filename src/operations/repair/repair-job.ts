import type { Disk } from '../../disk/disk.js';
import { sizeOf } from '../../engine/copies/file-targets.js';
import type { Job } from '../../engine/runtime/job-queue.js';
import { totalBytes } from '../../engine/runtime/progress.js';
import { withPaddedBackups } from '../../engine/quarantine/padded-backups.js';
import type { JobKind } from '../../engine/runtime/jobs.js';
import type { SegmentRebuild } from '../../engine/repair/segment-rebuild.js';
import type { RepairTask } from '../../engine/repair/repair-task.js';

/** Reads the copies and donors of one segment and assesses the repair that each copy needs. */
export const repairJob: JobKind<RepairTask, SegmentRebuild> = {
  name: 'repair',
  load: async () => {
    const { assessKeepingTailsSteps } = await import('./reconstructible-tails.js');
    return (disk, task) => assessKeepingTailsSteps(withPaddedBackups(disk), task);
  },
};

/** The size is only used for progress. The job itself reports listing errors. */
export function jobFor(disk: Disk, task: RepairTask): Job<RepairTask> {
  const donorFiles = task.donors.flatMap(({ files }) => files);
  const ofCopies = totalBytes(task.copies.map(({ cachedListing }) => cachedListing));
  const bytes = donorFiles.reduce((sum, file) => sum + sizeOf(disk, file), ofCopies);
  return { path: task.segment, bytes, input: task };
}
