/* What counts toward the exit code of `recover`. */
import { findingIf, ifAny, ifPresent, worstError, type Weights } from '../../basics/weights.js';
import type { RecoveredFileReport } from './recover-file.js';
import type { RecoveryEnd } from './recover.js';

export function recoveredFileWeights(isApplied: boolean): Weights<RecoveredFileReport> {
  const change = findingIf(!isApplied);
  const codes = { none: 0, discarded: change, extended: change, preserved: 1, refused: 4 } as const;
  return {
    outcome: (outcome) => codes[outcome],
    begun: () => change,

    // The reasons for `outcome`.
    classification: 'informs',
    action: 'informs',
    beyond: 'informs',
    mayBeRecord: 'informs',
    otherRules: 'informs',
    holes: 'informs',
    reason: 'informs',

    path: 'informs',
    segment: 'informs',
    baseOffset: 'informs',
    sealed: 'informs',
    format: 'informs',
    records: 'informs',
    validBytes: 'informs',
    fileBytes: 'informs',
    afterBytes: 'informs',
    quarantine: 'informs',
  };
}

export const RECOVERY_WEIGHTS: Weights<RecoveryEnd> = {
  gaps: ifAny,
  predictedRefusal: ifPresent,
  errors: worstError,

  ignoredFiles: 'informs',
  run: 'informs',
  summary: 'informs',
};
