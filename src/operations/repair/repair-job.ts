import { withWholePieces } from '../quarantine/whole-pieces.js';
import type { JobKind } from '../work/jobs.js';
import type { JudgedSegment } from '../judging/judged-segment.js';
import type { RepairTask } from '../judging/repair-task.js';

/** Reads the copies and donors of one segment, and judges what each copy needs. */
export const repairJob: JobKind<RepairTask, JudgedSegment> = {
  name: 'repair',
  load: async () => {
    const { judgeSegmentSteps } = await import('../judging/judge-segment.js');
    return (disk, task) => judgeSegmentSteps(withWholePieces(disk), task);
  },
};
