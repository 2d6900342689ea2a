import type { Disk } from '../../disk/disk.js';
import type { CopyMend } from '../../policy/model/repair-plan.js';
import { failureOf, type ChangeOptions } from '../commit/change-copy.js';
import { runBreathing } from '../runtime/breathe.js';
import type { OnInterrupt } from '../runtime/interrupt.js';
import { toProblem, type Problem } from '../runtime/problem.js';
import { applyMend } from './apply.js';
import { discardPrepared, prepareMendSteps, type PreparedMend } from './prepare.js';

export interface MendOptions extends ChangeOptions {
  readonly onInterrupt: OnInterrupt;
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
  const begunPlans: CopyMend[] = [];
  const preparations: (PreparedMend | MendOutcome)[] = [];
  const release = options.onInterrupt(() => {
    for (const plan of begunPlans) discardPrepared(disk, plan);
  });
  for (const plan of plans) {
    begunPlans.push(plan);
    try {
      preparations.push(await runBreathing(prepareMendSteps(disk, plan), options.onBytes));
    } catch (error) {
      preparations.push(outcomeOf(plan, error));
    }
  }
  release();
  return preparations.map((mend) => {
    if ('kind' in mend) return mend;
    try {
      return { kind: 'mended', quarantine: applyMend(disk, mend, options) };
    } catch (error) {
      return outcomeOf(mend.plan, error);
    }
  });
}

/** @throws what is no expected error. */
function outcomeOf({ directory }: CopyMend, error: unknown): MendOutcome {
  const problem = toProblem(directory, error);
  return { kind: failureOf(problem), problem };
}
