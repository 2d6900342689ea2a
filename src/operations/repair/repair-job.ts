import { withWholePieces } from '../../engine/quarantine/whole-pieces.js';
import type { JobKind } from '../../engine/runtime/jobs.js';
import type { JudgedSegment } from '../../engine/assess/judged-segment.js';
import type { RepairTask } from '../../engine/assess/repair-task.js';

/** Reads the copies and donors of one segment and assesses the repair that each copy needs. */
export const repairJob: JobKind<RepairTask, JudgedSegment> = {
  name: 'repair',
  load: async () => {
    const { judgeSegmentSteps } = await import('../../engine/assess/judge-segment.js');
    return (disk, task) => judgeSegmentSteps(withWholePieces(disk), task);
  },
};
