/*
 * Decides whether a backup in the log directory is needed although its sealed segment is complete.
 * Example: the only copy was saved as s0.bak and truncated. The node gave the offsets to new records, and sealed s0.
 */
import type { Snapshot } from '../../../control-plane/snapshot.js';
import type { RepairPreview } from '../../segment/assess/repair-preview.js';
import { commonRanges, type OffsetRange } from '../../../basics/offset-ranges.js';
import { fitsDeletedSegment } from '../../segment/proof/reused-names.js';
import type { CopyProbe } from '../../metadata/cluster-files.js';
import { withoutPurged } from '../../metadata/purges.js';
import type { SegmentTarget } from '../../segment/model/assessment-request.js';
import { isOfEarlierSegment } from './earlier-backup.js';

/** The offsets of a complete segment at which other records in a backup must be reported. */
export function offsetsToCompare(
  segment: string,
  { seal }: Pick<SegmentTarget, 'seal'>,
  { conflictRecords }: Pick<RepairPreview, 'conflictRecords'>,
  snapshot: Snapshot | null,
): readonly OffsetRange[] {
  // Until a conflict is resolved, the live copy beside the backup may be the divergent one.
  if (!seal || conflictRecords > 0n || seal.endOffset === seal.startOffset) return [];
  // An overrun is not part of the segment, and purged records must not return.
  return withoutPurged([{ first: seal.startOffset, last: seal.endOffset - 1n }], segment, snapshot);
}

export interface ComparedSavedCopy {
  /** The offsets at which it has other records than the live copy on its node. */
  readonly replacedOffsets?: readonly OffsetRange[];
  readonly probe: Pick<CopyProbe, 'baseOffset' | 'firstTimestamp'>;
}

/**
 * Whether a saved copy of a complete segment has other records than the live copy beside it.
 * No node deletes a saved copy, so it can also be that of an expired segment of the same name, which is needless.
 *
 * @param offsets the result of `offsetsToCompare`.
 * @param startedAt when the segment was opened, or else the timestamp of its first record.
 */
export function hasReplacedRecords(
  { replacedOffsets = [], probe }: ComparedSavedCopy,
  offsets: readonly OffsetRange[],
  target: SegmentTarget,
  startedAt: bigint | null,
): boolean {
  if (!target.seal || commonRanges(replacedOffsets, offsets).length === 0) return false;
  const { startOffset } = target.seal;
  const baseOffset = probe.baseOffset();
  if (baseOffset !== null && baseOffset < startOffset) return false;

  // A backup that shares its first record with the live copy is of the same segment.
  if (replacedOffsets[0]?.first !== baseOffset) return true;
  const timestamp = probe.firstTimestamp();
  if (timestamp !== null && fitsDeletedSegment(timestamp, { ...target, activeFrom: baseOffset }))
    return false;
  return !isOfEarlierSegment({ offsets: replacedOffsets }, probe, startedAt);
}
