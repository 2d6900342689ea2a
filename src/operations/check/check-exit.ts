/* What counts toward the exit code of `check`. */
import { findingIf, worstError, type Weights } from '../../basics/weights.js';
import type { CheckResult } from './check.js';

export const CHECK_WEIGHTS: Weights<CheckResult> = {
  cases: (cases) =>
    findingIf(cases.some(({ status }) => status !== 'passed' && status !== 'updated')),
  errors: worstError,

  summary: 'informs',
};
