/* The work that remains for `plan-overrun` and `settle` although no batch lists it. */
import type { SavedSkip } from '../../documents/overrun-plan-document.js';
import type { CopyName } from './orphaned-fence.js';
import { isSavedDirectory, type SkippedCopy } from './skipped-copies.js';

export interface Coverage {
  /** The number of copies compared with their seal; `null` with a saved batch. */
  readonly measured: number | null;
  readonly skipped: readonly SavedSkip[];
  /** The skipped segments that have expired or were deleted. */
  readonly leftovers?: readonly string[];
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
