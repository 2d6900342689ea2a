/* What counts toward the exit code of `scrub`. */
import { findingIf, ifAny, worstError, type Weights } from '../../basics/weights.js';
import type { ScrubResult } from './scrub-result.js';

export const SCRUB_WEIGHTS: Weights<ScrubResult> = {
  summary: ({ open }) => ifAny(open),
  nodes: (nodes) => findingIf(nodes.some(({ filesKnown }) => filesKnown === 0)),
  state: ({ keptAside }) => findingIf(keptAside !== null),
  errors: worstError,

  // `summary` counts those that are open, including the findings of earlier runs.
  findings: 'informs',

  // A pass can take many runs, and the nodes change their files meanwhile.
  complete: 'informs',
  pass: 'informs',
  skipped: 'informs',
  neverChecked: 'informs',
  oldestCheck: 'informs',
  filesDoubtful: 'informs',
  copiesAbsent: 'informs',

  startedAt: 'informs',
  elapsedMs: 'informs',
  filesKnown: 'informs',
  bytesKnown: 'informs',
  filesUnsealed: 'informs',
  bytesUnsealed: 'informs',
  filesChecked: 'informs',
  bytesChecked: 'informs',
};
