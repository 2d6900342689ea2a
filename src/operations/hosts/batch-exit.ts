/* What counts toward the exit code of `plan-overrun`. */
import { ifAny, worstError, type Weights } from '../../basics/weights.js';
import { countWaitingOverruns } from '../../policy/overruns/remaining-work.js';
import type { BatchResult } from './overruns.js';
import { SHARED_WEIGHTS } from '../../policy/metadata/batch-weights.js';

export const BATCH_WEIGHTS: Weights<BatchResult> = {
  ...SHARED_WEIGHTS,
  unsettled: ifAny,
  short: ifAny,
  orphanedFences: ifAny,
  refused: ifAny,
  errors: worstError,

  // Unlike for `settle`, the overruns that `--replication-factor` excludes do not count.
  skippedOverrunCopies: (copies, { skipped }) => ifAny(countWaitingOverruns(copies, skipped)),
  skippedOverruns: 'informs',

  // Only `settle` reports these. `UNREPORTED_DOUBTS` gives the reason.
  rolledSegments: 'informs',

  // The copies that `unsettled` counts, and their seals.
  actions: 'informs',
  strayActions: 'informs',
  overruns: 'informs',
  remaining: 'informs',
  seals: 'informs',

  // The bytes after these seals are harmless, and the server's own plan omits them too.
  confirmed: 'informs',
  blankTails: 'informs',

  batchSize: 'informs',
  after: 'informs',
  nextAfter: 'informs',
  isLast: 'informs',
  skippedByReason: 'informs',
  selectedSegments: 'informs',
  nodes: 'informs',
  keepUp: 'informs',
};
