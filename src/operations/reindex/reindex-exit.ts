/* What counts toward the exit code of `reindex`. */
import { findingIf, ifPresent, worstError, worstOf, type Weights } from '../../basics/weights.js';
import type { ReindexedFile } from './reindex-file.js';
import type { ReindexResult } from './reindex.js';

function fileWeights(isApplied: boolean): Weights<ReindexedFile> {
  return {
    state: (state) => findingIf(state === 'damaged' || state === 'lost_end'),
    rebuilt: (isRebuilt) => findingIf(isRebuilt && !isApplied),

    // The reasons for `state` and `rebuilt`.
    classification: 'informs',
    manifest: 'informs',

    path: 'informs',
    segment: 'informs',
    baseOffset: 'informs',
    entries: 'informs',
    rebuiltEntries: 'informs',
  };
}

export const REINDEX_WEIGHTS: Weights<ReindexResult> = {
  files: (files, { applied }) => worstOf(files, fileWeights(applied)),
  predictedRefusal: ifPresent,
  errors: worstError,

  applied: 'informs',
  ignoredFiles: 'informs',
  summary: 'informs',
};
