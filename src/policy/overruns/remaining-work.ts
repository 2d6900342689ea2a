/* The one decision on whether work remains, for which `plan-overrun` and `settle` exit 1. */
import type { SavedSkip } from '../../documents/overrun-plan-document.js';
import type { CopyName } from './orphaned-fence.js';
import type { UnreachedSegment } from './seal-standing.js';
import { isSavedDirectory, type SkippedCopy } from './skipped-copies.js';

export interface Coverage {
  /** The number of copies compared with their seal; `null` with a saved batch. */
  readonly measured: number | null;
  readonly skipped: readonly SavedSkip[];
  /** The skipped segments that have expired or were deleted. */
  readonly leftovers?: readonly string[];
}

export interface SharedFindings extends Coverage {
  /** The copies that are still to be settled, in this batch or in another. */
  readonly unsettled: number;
  /** The overruns that no batch covers. */
  readonly skippedOverruns: number;
  readonly shortCopies: number;
  readonly orphanedFences: number;
  readonly unreached: readonly UnreachedSegment[];
  readonly unverifiedCopies?: readonly CopyName[];
  readonly hiddenOverruns?: readonly CopyName[];
}

export function isWorkLeft(findings: SharedFindings): boolean {
  const counts = [
    findings.unsettled,
    findings.skippedOverruns,
    findings.shortCopies,
    findings.orphanedFences,
    findings.unreached.length,
    findings.unverifiedCopies?.length,
    findings.hiddenOverruns?.length,
  ];
  return counts.some(Boolean) || measuredNothing(findings);
}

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
