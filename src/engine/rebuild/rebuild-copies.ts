/*
 * Repairs run in two phases. First, new files are written next to the old files and verified. Then
 * they are renamed into place through commit/. All copies of a segment are prepared before any is
 * changed, because the copies take records from each other.
 */
import type { Disk } from '../../disk/disk.js';
import type { CopyRebuild } from '../../policy/model/rebuild.js';
import { failureOf, type ChangeOptions } from '../commit/change-copy.js';
import { runCooperatively } from '../runtime/event-loop.js';
import type { OnInterrupt } from '../runtime/interrupt.js';
import { toProblem, type Problem } from '../runtime/problem.js';
import { applyRepair } from './apply.js';
import { discardPrepared, prepareRepairSteps, type PreparedRepair } from './prepare.js';

export interface RebuildOptions extends ChangeOptions {
  readonly onInterrupt: OnInterrupt;
  /** Called with the number of bytes written or read back. */
  readonly onBytes?: (bytes: number) => void;
}

/** The result for one copy: the quarantine entry with its backup, or the error. */
export type RebuildOutcome =
  | { readonly kind: 'mended'; readonly quarantine: string | null }
  | { readonly kind: 'refused' | 'stale' | 'failed'; readonly problem: Problem };

/**
 * Repairs a set of copies. An interrupt during preparation leaves all copies unchanged; a later
 * interrupt is deferred until the renames finish. A failure on one copy does not stop the others.
 * The caller must hold the locks of the log directories.
 *
 * @returns one outcome per plan, in order.
 */
export async function rebuildCopies(
  disk: Disk,
  rebuilds: readonly CopyRebuild[],
  options: RebuildOptions,
): Promise<RebuildOutcome[]> {
  const startedRebuilds: CopyRebuild[] = [];
  const preparations: (PreparedRepair | RebuildOutcome)[] = [];
  const release = options.onInterrupt(() => {
    for (const rebuild of startedRebuilds) discardPrepared(disk, rebuild);
  });
  for (const rebuild of rebuilds) {
    startedRebuilds.push(rebuild);
    try {
      preparations.push(await runCooperatively(prepareRepairSteps(disk, rebuild), options.onBytes));
    } catch (error) {
      preparations.push(outcomeOf(rebuild, error));
    }
  }
  release();
  return preparations.map((prepared) => {
    if ('kind' in prepared) return prepared;
    try {
      return { kind: 'mended', quarantine: applyRepair(disk, prepared, options) };
    } catch (error) {
      return outcomeOf(prepared.rebuild, error);
    }
  });
}

/** Rethrows unexpected errors. */
function outcomeOf({ directory }: CopyRebuild, error: unknown): RebuildOutcome {
  const problem = toProblem(directory, error);
  return { kind: failureOf(problem), problem };
}
