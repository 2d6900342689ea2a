import type { JobKind } from '../../engine/runtime/jobs.js';
import type { CopyToSeal, PendingSeal } from './plan-copy.js';

export interface SettleInput {
  readonly copy: CopyToSeal;
  readonly dropRot: boolean;
}

/** Reads one copy and plans how to settle it. */
export const settleJob: JobKind<SettleInput, PendingSeal> = {
  name: 'settle',
  load: async () => {
    const { planSealSteps } = await import('./plan-copy.js');
    return (disk, { copy, dropRot }) => planSealSteps(disk, copy, dropRot);
  },
};
