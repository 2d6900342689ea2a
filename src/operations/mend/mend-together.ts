import type { Disk } from '../../disk/disk.js';
import type { CopyMend } from '../../policy/repair/mend-plan.js';
import { failureOf } from '../changes/change-copy.js';
import type { ChangeOptions } from '../changes/change-copy.js';
import { runBreathing } from '../work/breathe.js';
import type { Problem } from '../work/problem.js';
import { toProblem } from '../work/problem.js';
import { applyMend } from './apply.js';
import type { PreparedMend } from './prepare.js';
import { discardPrepared, prepareMendSteps } from './prepare.js';

export interface MendOptions extends ChangeOptions {
  /** Registers what an interrupt has to clean up; its answer takes that back. */
  readonly onInterrupt: (cleanUp: () => void) => () => void;
  /** Hears of bytes that were written, or read back. */
  readonly onBytes?: (bytes: number) => void;
}

/** What became of one copy: the entry that keeps what was replaced, or why it is as it was. */
export type MendOutcome =
  | { readonly kind: 'mended'; readonly quarantine: string | null }
  | { readonly kind: 'refused' | 'stale' | 'failed'; readonly problem: Problem };

/**
 * Mends copies that take records from each other: the new files of all stand ready before the first of them is changed.
 * An interrupt while they are made ready leaves every copy as it was; it is not heard while copies are changed.
 * One copy that cannot be mended stops no other. The caller holds the locks of the log roots.
 *
 * @returns in the order of the plans.
 */
export async function mendTogether(
  disk: Disk,
  plans: readonly CopyMend[],
  options: MendOptions,
): Promise<MendOutcome[]> {
  const ready = new Map<CopyMend, PreparedMend>();
  const begunPlans: CopyMend[] = [];
  const outcomes = new Map<CopyMend, MendOutcome>();
  const discardAll = (): void => {
    for (const plan of begunPlans) discardPrepared(disk, plan);
  };
  const release = options.onInterrupt(discardAll);
  for (const plan of plans) {
    begunPlans.push(plan);
    try {
      ready.set(plan, await runBreathing(prepareMendSteps(disk, plan), options.onBytes));
    } catch (error) {
      outcomes.set(plan, outcomeOf(plan, error));
    }
  }
  release();
  for (const [plan, mend] of ready) {
    try {
      outcomes.set(plan, { kind: 'mended', quarantine: applyMend(disk, mend, options) });
    } catch (error) {
      outcomes.set(plan, outcomeOf(plan, error));
    }
  }
  return plans.flatMap((plan) => outcomes.get(plan) ?? []);
}

/** @throws what is no expected error. */
function outcomeOf({ directory }: CopyMend, error: unknown): MendOutcome {
  const problem = toProblem(directory, error);
  return { kind: failureOf(problem), problem };
}
