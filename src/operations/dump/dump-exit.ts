/* What counts toward the exit code of `dump`. */
import { ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { DumpEnd } from './dump.js';

export const DUMP_WEIGHTS: Weights<DumpEnd> = {
  damages: ifAny,
  gaps: ifAny,
  errors: worstError,

  // A search without a match has succeeded, and a declared loss is settled.
  records: 'informs',
  lost: 'informs',
};
