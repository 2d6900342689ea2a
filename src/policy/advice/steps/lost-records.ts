import { subtractFromRange } from '../../../basics/offset-ranges.js';
import type { Snapshot } from '../../../control-plane/snapshot.js';
import { withoutPurged } from '../../metadata/purges.js';
import type { SegmentDiagnosis } from '../../segment/assess/diagnose-segment.js';

/** The missing offsets that count as a loss. Those that were purged or never written only need placeholders. */
export function lostRecordsOf(
  { segment, lost, unwritten = [] }: Pick<SegmentDiagnosis, 'segment' | 'lost' | 'unwritten'>,
  snapshot: Snapshot | null,
): SegmentDiagnosis['lost'] {
  const written = lost.flatMap((range) =>
    subtractFromRange(range, unwritten).map((part) => ({ ...range, ...part })),
  );
  return withoutPurged(written, segment, snapshot);
}
