/* The defaults for plans and remote hosts, shared by the CLI and the library. */
export const DEFAULT_PARALLEL_HOSTS = 8;
export const DEFAULT_HOST_TIMEOUT_SECONDS = 120;
export const DEFAULT_STAGING_GIB = 1;
export const DEFAULT_QUARANTINE = './malachi-quarantine';
export const DEFAULT_PLAN = 'plan.json';

/** The problem code for an undo of a plan file that no longer has the applied plan. */
export const REPLACED_PLAN = 'EREPLACED';

/** The record of where a plan was applied. */
export function appliedFileOf(planPath: string): string {
  return `${planPath}.applied`;
}

/** The number of copies in a batch of `plan-overrun` or `settle`. */
export const DEFAULT_BATCH_SIZE = 64;
