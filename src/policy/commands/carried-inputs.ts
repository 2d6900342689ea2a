import { QUARANTINE_ENTRY_SUFFIX } from '../../format/layout/names.js';
import { hasOption, valuesOf, type CommandCall, type GivenOption } from './command-call.js';
import { parseRunDonor } from './run-donor.js';

/**
 * The inputs that a diagnosis repeats: all of them, except a snapshot that the output has called stale or partial.
 * Example: without Raft state, a salvage takes its seals from the snapshot. Dropping it would bring back
 * expired and unacknowledged records.
 *
 * @param isSnapshotStale for a finding of this run. An option's `snapshotFault` was known before the run.
 */
export function carriedInputs(
  inputs: readonly GivenOption[],
  isSnapshotStale = false,
): GivenOption[] {
  return inputs.filter(
    ({ flag, snapshotFault }) => flag !== '--metadata' || !(snapshotFault ?? isSnapshotStale),
  );
}

/**
 * The donors of a repair that the next plan repeats. Without them, it would offer to give up the records that they
 * still have.
 *
 * @param isResolved the repair has left no finding.
 */
export function carriedDonors(call: CommandCall, isResolved: boolean): string[] {
  // The conflict that the preference has resolved would return.
  if (isResolved && hasOption(call, '--prefer')) return [];

  // A plan refuses a donor without a segment name, which `repair` accepts beside a single `--segment`.
  const takesAll = !isResolved && valuesOf(call, '--segment').length !== 1;
  return valuesOf(call, '--donor').filter((name) => takesAll || isInQuarantine(name));
}

function isInQuarantine(donor: string): boolean {
  return parseRunDonor(donor) !== null || QUARANTINE_ENTRY_SUFFIX.test(donor);
}
