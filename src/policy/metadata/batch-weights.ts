/* The findings that `plan-overrun` and `settle` share, and what each means for the exit code. */
import { findingIf, ifAny, type Weights } from '../../basics/weights.js';
import { measuredNothing, type Coverage } from '../overruns/remaining-work.js';
import type { UnreachedSegment } from '../overruns/seal-standing.js';
import type { BatchFindings } from './batch-findings.js';

export interface SharedFindings extends Coverage, BatchFindings {
  readonly unreached: readonly UnreachedSegment[];
}

export const SHARED_WEIGHTS: Weights<SharedFindings> = {
  measured: (_, coverage) => findingIf(measuredNothing(coverage)),
  unreached: ifAny,
  fencedFollowers: ifAny,
  unverifiedCopies: ifAny,
  hiddenOverruns: ifAny,

  // A copy that was not compared is evidence of nothing. Those that are overrun have a count of their own.
  skipped: 'informs',
  missingNodes: 'informs',

  // These qualify the overruns, short copies and fences, which count by themselves.
  exceededSeals: 'informs',
  undecidedSeals: 'informs',
  possiblyExpired: 'informs',
  fencesUnconfirmed: 'informs',
  metadataFromMinority: 'informs',

  // The metadata explains these.
  leftovers: 'informs',
  deletedTopics: 'informs',
  expiredSegments: 'informs',
  skippedExpired: 'informs',
};
