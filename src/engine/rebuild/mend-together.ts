/*
 * Repairs run in two phases. First, new files are written next to the old files and verified. Then
 * they are renamed into place through commit/. All copies of a segment are prepared before any is
 * changed, because the copies take records from each other.
 */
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
  /** Called with the number of bytes written or read back. */
  readonly onBytes?: (bytes: number) => void;
}

/** The result for one copy: the quarantine entry with its backup, or the error. */
export type MendOutcome =
  | { readonly kind: 'mended'; readonly quarantine: string | null }
  | { readonly kind: 'refused' | 'stale' | 'failed'; readonly problem: Problem };

/**
 * Repairs a set of copies. An interrupt during preparation leaves all copies unchanged; a later
 * interrupt is deferred until the renames finish. A failure on one copy does not stop the others.
 * The caller must hold the locks of the log directories.
 *
 * @returns one outcome per plan, in order.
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

/** Rethrows unexpected errors. */
function outcomeOf({ directory }: CopyMend, error: unknown): MendOutcome {
  const problem = toProblem(directory, error);
  return { kind: failureOf(problem), problem };
}
