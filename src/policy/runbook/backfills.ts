import { hasAllRecords } from '../assess/copy-state.js';
import {
  compareCopyGravity,
  type CopyDiagnosis,
  type SegmentDiagnosis,
} from '../assess/diagnose-segment.js';

/** The copies of sealed segments that are not there at all, and that their nodes can fetch from one that has every record. */
export function fetchableCopies({ control, copies }: SegmentDiagnosis): CopyDiagnosis[] {
  return control?.state === 'sealed' && copies.some(hasAllRecords)
    ? copies.filter(({ state, need }) => state === 'missing' && need === 'repair')
    : [];
}

/** Leaves them to their nodes. */
export function withBackfills(segment: SegmentDiagnosis): SegmentDiagnosis {
  const backfills = fetchableCopies(segment);
  const copies = segment.copies.map((copy): CopyDiagnosis =>
    backfills.includes(copy) ? { ...copy, need: 'backfill', readable: [] } : copy,
  );
  return { ...segment, copies: copies.sort(compareCopyGravity) };
}
