import type { GivenOption } from './command-call.js';

/**
 * The inputs that a suggested command repeats: all of them, except a snapshot that the output has called stale.
 * Example: without Raft state, a salvage takes its seals from the snapshot. Dropping it would bring back
 * expired and unacknowledged records.
 *
 * @param isSnapshotStale for a finding of this run. An option's `isStale` was known before the run.
 */
export function carriedInputs(
  inputs: readonly GivenOption[],
  isSnapshotStale = false,
): GivenOption[] {
  return inputs.filter(
    ({ flag, isStale }) => flag !== '--metadata' || !(isStale ?? isSnapshotStale),
  );
}
