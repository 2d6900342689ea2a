import type { JobKind } from '../../engine/runtime/jobs.js';
import type { CopyToSettle, PendingSettle } from './plan-copy.js';

export interface PlanCopyInput {
  readonly copy: CopyToSettle;
  readonly dropRot: boolean;
}

/** Reads one copy and plans how to settle it. */
export const planCopyJob: JobKind<PlanCopyInput, PendingSettle> = {
  name: 'settle',
  load: async () => {
    const { planCopy } = await import('./plan-copy.js');
    return (disk, { copy, dropRot }) => planCopy(disk, copy, dropRot);
  },
};
