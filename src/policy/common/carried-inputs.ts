import { QUARANTINE_ENTRY_SUFFIX } from '../../format/layout/names.js';
import { hasOption, valuesOf, type CommandCall, type GivenOption } from './command-call.js';
import { parseRunDonor } from './run-donor.js';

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

/**
 * The donors of a repair that the next plan repeats. Without them, it would offer to give up the records that they
 * still have. After a complete repair, only those from a quarantine remain, because any other may lack a segment
 * name. None remains after `--prefer`, whose conflict would return.
 *
 * @param isResolved the repair has left no finding.
 */
export function carriedDonors(call: CommandCall, isResolved: boolean): string[] {
  const donors = valuesOf(call, '--donor');
  if (!isResolved) return donors;
  if (hasOption(call, '--prefer')) return [];
  return donors.filter((name) => parseRunDonor(name) ?? QUARANTINE_ENTRY_SUFFIX.test(name));
}
