/* What makes a segment fail a comparison. The exit code and the summary of `compare` both follow this table. */
import { exitCodeOf, findingIf, ifAny, type Weights } from '../../../basics/weights.js';
import { passes, type ComparedSegment } from './compare-verdict.js';

export const COMPARED_SEGMENT_WEIGHTS: Weights<ComparedSegment> = {
  verdict: (verdict) => findingIf(!passes(verdict)),
  offSeal: ifAny,
  notSupplied: ifAny,
  seal: ({ goodAfterSettle }) => ifAny(goodAfterSettle),
  copies: (copies) => findingIf(copies.values().some(({ gaps }) => gaps.length > 0)),
  unfinished: ({ size }) => ifAny(size),

  // The reasons for `verdict`.
  nodes: 'informs',
  differs: 'informs',
  unlisted: 'informs',

  // No node reads a copy outside the replica set.
  stray: 'informs',

  segment: 'informs',
  control: 'informs',
};

export function failsComparison(segment: ComparedSegment): boolean {
  return exitCodeOf(segment, COMPARED_SEGMENT_WEIGHTS) > 0;
}
