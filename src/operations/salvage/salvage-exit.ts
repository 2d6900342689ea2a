/* What counts toward the exit code of `salvage`. */
import { findingIf, ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { Salvage } from './salvage.js';
import { isInterruption } from '../../engine/copies/interrupted-copy.js';
import type { Problem } from '../../engine/runtime/problem.js';

/** With an end offset, the exit code speaks only of that range, and `missing` shows whether it is complete. */
function unlessBounded(findings: number, { toOffset }: Salvage) {
  return findingIf(findings > 0 && toOffset === null);
}

/** A folder that was not read, or an intent marker, says nothing about a range that was exported intact. */
function isOutsideRange(problem: Problem): boolean {
  return problem.exitCode === 1 && (isInterruption(problem) || problem.code === 'ENOVOLUMELOG');
}

export const SALVAGE_WEIGHTS: Weights<Salvage> = {
  missing: ({ offsets }) => findingIf(offsets > 0n),
  healed: ({ count }) => ifAny(count),
  damaged: ({ count }, salvage) => unlessBounded(count, salvage),
  outOfSequence: ({ count }, salvage) => unlessBounded(count, salvage),
  gaps: ({ length }, salvage) => unlessBounded(length, salvage),
  errors: (errors, { toOffset }) =>
    worstError(errors.filter((error) => toOffset === null || !isOutsideRange(error))),

  path: 'informs',
  fileBytes: 'informs',
  fromOffset: 'informs',
  toOffset: 'informs',
  logName: 'informs',
  records: 'informs',
  bytes: 'informs',
  firstOffset: 'informs',
  lastOffset: 'informs',
  blankTailBytes: 'informs',
};
