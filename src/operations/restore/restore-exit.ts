/* What counts toward the exit code of `restore` without a plan. */
import { findingIf, ifPresent, worstError, worstOf, type Weights } from '../../basics/weights.js';
import type { Restoration } from '../../engine/quarantine/restore-entry.js';
import type { RestoreResult } from './restore-entries.js';

function entryWeights(isApplied: boolean): Weights<Restoration> {
  return {
    files: (files) => findingIf(files.length > 0 && !isApplied),

    // An undo that removes records has done what was asked, and has backed them up.
    deleted: 'informs',
    removed: 'informs',
    hasRemovedRecords: 'informs',

    entry: 'informs',
    node: 'informs',
    segment: 'informs',
    directory: 'informs',
    restoredBytes: 'informs',
    runId: 'informs',
  };
}

export const RESTORE_WEIGHTS: Weights<RestoreResult> = {
  results: (results, { applied }) => worstOf(results, entryWeights(applied)),
  predictedRefusal: ifPresent,
  errors: worstError,

  // A run writes the manifest before its first change, so a killed run leaves such an entry with nothing to undo.
  unfinished: 'informs',

  applied: 'informs',
};
