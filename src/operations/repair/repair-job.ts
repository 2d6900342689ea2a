import { withPaddedBackups } from '../../engine/quarantine/padded-backups.js';
import type { JobKind } from '../../engine/runtime/jobs.js';
import type { SegmentRepairPlan } from '../../engine/assess/segment-plan.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';

/** Reads the copies and donors of one segment and assesses the repair that each copy needs. */
export const repairJob: JobKind<RepairTask, SegmentRepairPlan> = {
  name: 'repair',
  load: async () => {
    const { readAndAssessSteps } = await import('../../engine/assess/assess-segment.js');
    return (disk, task) => readAndAssessSteps(withPaddedBackups(disk), task);
  },
};
