/* What counts toward the exit code of `salvage`. */
import { findingIf, ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { Salvage } from './salvage.js';

/** With an end offset, the exit code speaks only of that range, and `missing` shows whether it is complete. */
function unlessBounded(findings: number, { toOffset }: Salvage) {
  return findingIf(findings > 0 && toOffset === null);
}

export const SALVAGE_WEIGHTS: Weights<Salvage> = {
  missing: ({ offsets }) => findingIf(offsets > 0n),
  healed: ({ count }) => ifAny(count),
  damaged: ({ count }, salvage) => unlessBounded(count, salvage),
  outOfSequence: ({ count }, salvage) => unlessBounded(count, salvage),
  gaps: ({ length }, salvage) => unlessBounded(length, salvage),
  errors: worstError,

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
