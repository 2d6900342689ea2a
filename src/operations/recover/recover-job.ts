import type { FileTarget } from '../../engine/copies/file-targets.js';
import type { JobKind } from '../../engine/runtime/jobs.js';
import type { PendingRecovery, RecoveryRuleOptions } from './recover-file.js';

export interface RecoverInput {
  readonly target: FileTarget;
  readonly options: RecoveryRuleOptions;
}

/** Plans the recovery of a log's last file. */
export const recoverJob: JobKind<RecoverInput, PendingRecovery> = {
  name: 'recover',
  load: async () => {
    const { planRecoverySteps } = await import('./recover-file.js');
    return (disk, { target, options }) => planRecoverySteps(disk, target, options);
  },
};
