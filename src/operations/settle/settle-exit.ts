/* What counts toward the exit code of `settle`. */
import {
  exitCodeOf,
  findingIf,
  ifAny,
  ifPresent,
  worstError,
  worstOf,
  type Weights,
  type ExitCode,
} from '../../basics/weights.js';
import type { SealOutcome } from '../../policy/overruns/seal-decision.js';
import type { CopyResult } from './copy-result.js';
import type { SettleResult } from './settle.js';
import { SHARED_WEIGHTS } from '../../policy/metadata/batch-weights.js';

const CODE_OF: Readonly<Record<SealOutcome, ExitCode>> = {
  trimmed: 0,
  fenced: 0,
  confirmed: 0,
  short: 1,
  damaged: 1,
  failed: 3,
  refused: 4,
  stale: 4,
};

function copyWeights(isApplied: boolean): Weights<CopyResult> {
  return {
    outcome: (outcome) => CODE_OF[outcome],
    changedFiles: (files) => findingIf(files > 0 && !isApplied),

    // The reasons for `outcome`.
    outcomeUnknown: 'informs',
    sizeMismatch: 'informs',
    reason: 'informs',
    error: 'informs',

    replica: 'informs',
    segment: 'informs',
    startOffset: 'informs',
    endOffset: 'informs',
    lost: 'informs',
    heldRecords: 'informs',
    droppedRecords: 'informs',
    droppedBytes: 'informs',
    byteSize: 'informs',
    fenced: 'informs',
    quarantine: 'informs',
    cut: 'informs',
  };
}

export const SETTLE_WEIGHTS: Weights<SettleResult> = {
  ...SHARED_WEIGHTS,
  results: (results, { applied }) => worstOf(results, copyWeights(applied)),
  remaining: ifAny,
  skippedOverruns: ifAny,
  shortCopies: ifAny,
  orphanedFences: ifAny,
  unresolvedCopies: ifAny,
  predictedRefusal: ifPresent,
  errors: worstError,

  // The exit code speaks of the given nodes, so that a batch can be applied host by host.
  elsewhere: 'informs',
  waiting: 'informs',

  // The bytes after these seals are harmless.
  confirmedCopies: 'informs',
  blankTails: 'informs',

  // These qualify the changes in `results`.
  unowned: 'informs',
  runningNodes: 'informs',
  summary: 'informs',

  applied: 'informs',
  nextAfter: 'informs',
  isLast: 'informs',
  skippedByReason: 'informs',
  run: 'informs',
};

export function settleExitCode(result: SettleResult): ExitCode {
  return exitCodeOf(result, SETTLE_WEIGHTS);
}
