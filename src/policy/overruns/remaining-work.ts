/* The findings that `plan-overrun` and `settle` share, and what each means for the exit code. */
import type { SavedSkip } from '../../documents/overrun-plan-document.js';
import type { BatchFindings } from '../metadata/batch-findings.js';
import type { CopyName } from './orphaned-fence.js';
import type { UnreachedSegment } from './seal-standing.js';
import { isSavedDirectory, type SkippedCopy } from './skipped-copies.js';
import { findingIf, ifAny, type Weights } from '../../basics/weights.js';

export interface Coverage {
  /** The number of copies compared with their seal; `null` with a saved batch. */
  readonly measured: number | null;
  readonly skipped: readonly SavedSkip[];
  /** The skipped segments that have expired or were deleted. */
  readonly leftovers?: readonly string[];
}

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

/**
 * Whether no copy was compared with its sealed size although some should have been: replicas of
 * sealed segments were not supplied, or the metadata lists none of the copies.
 */
export function measuredNothing({ measured, skipped, leftovers = [] }: Coverage): boolean {
  const hasNoSeal = ({ segment, reason }: SavedSkip): boolean =>
    reason === 'active' || reason === 'not_a_replica' || leftovers.includes(segment);
  return measured === 0 && !skipped.every((skip) => hasNoSeal(skip) || isSavedDirectory(skip));
}

/**
 * Counts the skipped overruns that wait for a replica that was not read, as opposed to those that the
 * operator has excluded. Example: n2 is overrun, and the volume of n3 was omitted. No batch has the
 * copy of n2, but exit code 0 would tell a script that n2 is settled.
 */
export function countWaitingOverruns(
  skippedOverruns: readonly CopyName[],
  skipped: readonly SkippedCopy[],
): number {
  const unread = skipped.filter(
    ({ reason }) => reason === 'replica_not_supplied' || reason === 'unreadable',
  );
  const waiting = new Set(unread.map(({ segment }) => segment));
  return skippedOverruns.filter(({ segment }) => waiting.has(segment)).length;
}
