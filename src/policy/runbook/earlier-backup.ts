import type { BackupRecords } from './backups.js';
import type { CopyProbe } from '../metadata/cluster-files.js';

/** A range must be idle for this long before it can expire completely and reuse its segment names. */
const IDLE_RANGE_MS = 7n * 86_400_000n;

export interface BackupFinding {
  readonly records: BackupRecords;
  /** The replicas have a record that equals the backup's, or that could not be compared with it. */
  readonly sharesRecord: boolean;
}

/**
 * Whether a backup probably belongs to a deleted segment of the same name: it shares no record with the current
 * segment, and its first record is much older than the start of that segment.
 */
export function isOfEarlierSegment(
  { records: { offsets, isCut }, sharesRecord }: BackupFinding,
  backup: CopyProbe,
  startedAt: bigint | null,
): boolean {
  if (startedAt === null || sharesRecord) return false;

  // Corruption is a reason to truncate an active segment by hand, so a backup with a gap may well continue it.
  const hasGap = offsets.length > 1 || offsets[0]?.first !== backup.baseOffset();
  if (isCut && hasGap) return false;

  const timestamp = backup.firstTimestamp();
  return timestamp !== null && startedAt - timestamp > IDLE_RANGE_MS;
}
