/* What counts toward the exit code of `quarantine`. */
import { findingIf, worstError, type Weights } from '../../basics/weights.js';
import type { RunList } from './list-runs.js';
import type { PruneResult } from './prune.js';

export const RUN_LIST_WEIGHTS: Weights<RunList> = {
  errors: worstError,

  // A list judges nothing.
  runs: 'informs',
  unfinished: 'informs',
  partlyPruned: 'informs',
};

function ifPending(entries: readonly unknown[], { applied }: PruneResult) {
  return findingIf(entries.length > 0 && !applied);
}

export const PRUNE_WEIGHTS: Weights<PruneResult> = {
  pruned: ifPending,
  partlyPruned: ifPending,
  errors: worstError,

  // No selection includes an entry without a manifest.
  unfinished: 'informs',

  applied: 'informs',
};
