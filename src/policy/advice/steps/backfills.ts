import { hasAllRecords } from '../../segment/assess/copy-state.js';
import {
  compareCopySeverity,
  type CopyDiagnosis,
  type SegmentDiagnosis,
} from '../../segment/assess/diagnose-segment.js';

/** Returns the missing copies of a sealed segment that nodes can fetch from a complete replica. */
export function fetchableCopies({ control, copies }: SegmentDiagnosis): CopyDiagnosis[] {
  return control?.state === 'sealed' && copies.some(hasAllRecords)
    ? copies.filter(({ state, need }) => state === 'missing' && need === 'repair')
    : [];
}

/** Marks the fetchable copies for backfill instead of offline repair. */
export function withBackfills(segment: SegmentDiagnosis): SegmentDiagnosis {
  const backfills = fetchableCopies(segment);
  const copies = segment.copies.map((copy): CopyDiagnosis =>
    backfills.includes(copy) ? { ...copy, need: 'backfill', readable: [] } : copy,
  );
  return { ...segment, copies: copies.sort(compareCopySeverity) };
}
