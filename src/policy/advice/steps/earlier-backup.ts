import type { BackupRecords } from './backups.js';
import type { CopyProbe } from '../../metadata/cluster-files.js';

/** A range must be idle for this long before it can expire completely and reuse its segment names. */
const IDLE_RANGE_MS = 7n * 86_400_000n;

/**
 * Whether a backup probably belongs to a deleted segment of the same name: it shares no record with the current
 * segment, and its first record is much older than the start of that segment.
 *
 * A backup whose offsets have a gap, as around a corrupt record, is never ignored. Corruption is a reason
 * to empty a log by hand, and the timestamps look the same if the node then writes its next record a week later.
 */
export function isOfEarlierSegment(
  { offsets }: Pick<BackupRecords, 'offsets'>,
  backup: Pick<CopyProbe, 'baseOffset' | 'firstTimestamp'>,
  startedAt: bigint | null,
): boolean {
  if (startedAt === null) return false;

  // `offsets` omits corrupt records, and records that the replicas also have.
  const isContiguousFromStart = offsets.length === 1 && offsets[0]?.first === backup.baseOffset();
  if (!isContiguousFromStart) return false;

  const timestamp = backup.firstTimestamp();
  return timestamp !== null && startedAt - timestamp > IDLE_RANGE_MS;
}
