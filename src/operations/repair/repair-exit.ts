/* What counts toward the exit code of `repair`. */
import {
  findingIf,
  ifAny,
  ifPresent,
  worstError,
  worstOf,
  type Weights,
  type ExitCode,
} from '../../basics/weights.js';
import {
  countCopies,
  type RepairedCopy,
  type RepairedSegment,
  type RepairEnd,
  type RepairOutcome,
} from './repair-result.js';

function copyWeights(isApplied: boolean): Weights<RepairedCopy> {
  const change = findingIf(!isApplied);
  const codes: Readonly<Record<RepairOutcome, ExitCode>> = {
    whole: 0,
    mended: change,
    healed: change,
    spliced: change,
    filled: change,
    short: 1,
    incomplete: 1,
    conflict: 1,
    unsettled: 1,
    skipped: 0,
    refused: 4,
    failed: 3,
    stale: 4,
  };
  return {
    // An error is more exact than its outcome. Example: stale metadata can be a finding or a refusal.
    outcome: (outcome, { error }) => (error ? 0 : codes[outcome]),
    error: ({ exitCode }) => exitCode,

    // The reasons for `outcome`.
    reason: 'informs',
    reasonCode: 'informs',
    prefer: 'informs',
    isDonorLoss: 'informs',
    begun: 'informs',
    changedFiles: 'informs',

    replica: 'informs',
    directory: 'informs',
    records: 'informs',
    bytes: 'informs',
    taken: 'informs',
    quarantine: 'informs',
  };
}

/** @param isApplied false for a dry run, in which a copy to repair is a finding. */
export function repairedSegmentWeights(isApplied: boolean): Weights<RepairedSegment> {
  const ofCopy = copyWeights(isApplied);
  return {
    copies: (copies) => worstOf(copies, ofCopy),
    absent: (_, segment) => findingIf(!isInSync(segment)),
    consumerGroups: ifAny,

    // A copy that these leave incomplete says so in its outcome. The operator has decided about the rest.
    missing: 'informs',
    conflicts: 'informs',
    conflictRecords: 'informs',
    unwritten: 'informs',
    unverified: 'informs',
    unproven: 'informs',
    rejected: 'informs',

    segment: 'informs',
    control: 'informs',
    startOffset: 'informs',
    endOffset: 'informs',
    healed: 'informs',
    spliced: 'informs',
    filled: 'informs',
    filledRecords: 'informs',
  };
}

export const REPAIR_WEIGHTS: Weights<RepairEnd> = {
  // A run that assessed no copies must not report success.
  summary: (summary) => findingIf(countCopies(summary) === summary.skipped),
  predictedRefusal: ifPresent,
  errors: worstError,

  // Totals of the segments, which count by themselves.
  overLimit: 'informs',
  unproven: 'informs',

  // These segments have no directory, and so no copy to repair.
  foreign: 'informs',

  startOrder: 'informs',
  run: 'informs',
};

/**
 * Whether the copies of an active segment have the same length. Lengths can differ if a replica was
 * unavailable, because each copy is then repaired independently.
 */
function isInSync({ control, absent, copies }: RepairedSegment): boolean {
  if (control?.state !== 'active' || absent.length === 0) return true;
  return new Set(copies.flatMap(({ records }) => records ?? [])).size < 2;
}
