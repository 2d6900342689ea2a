/* What counts toward the exit code of `compare`, apart from its segments. */
import { findingIf, ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { ComparisonEnd } from './compare.js';

export const COMPARISON_WEIGHTS: Weights<ComparisonEnd> = {
  summary: ({ passed }) => findingIf(!passed),
  skipped: ifAny,
  unreached: ifAny,
  errors: worstError,

  // The means to repair the segments that differ.
  pieces: 'informs',
  topics: 'informs',

  // The digests of these ranges cannot be compared, and nothing else suggests a difference.
  notKnown: 'informs',

  // No node reads these. Stray files that may have records are in `errors`.
  deletedTopics: 'informs',
  expiredSegments: 'informs',
  unknownNodes: 'informs',
  strayFiles: 'informs',

  takenAt: 'informs',
};
