/*
 * Finds the records that exist only in a backup. Example: offset 2 of 10 was corrupt. The operator copied the file,
 * truncated it after offset 1 and started the node, which has since stored other records at offsets 2 to 11.
 * Only the backup still has the original offsets 3 to 9.
 */
import {
  commonRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../../../basics/offset-ranges.js';
import { readableRangesOf, type CopyHolding } from '../model/copy-holding.js';

export interface ComparedBackup {
  readonly holding: CopyHolding;
  /** The offsets of the intact records, including those after corruption. See `runsToList`. */
  readonly intactOffsets: readonly OffsetRange[];
  /** The offsets at which the backup and a replica differ. May include those that only one of them has. */
  readonly differingOffsets: readonly OffsetRange[];
}

export interface BackupOffsets {
  /** No replica has a record at these offsets. */
  readonly missing: readonly OffsetRange[];
  /** The replicas have other records at these offsets. */
  readonly reused: readonly OffsetRange[];
}

/**
 * Sorts the records of a backup by what the replicas have at their offsets.
 *
 * `intactOffsets` includes `doubtful` runs, in a sealed segment too. That mark only means that more bytes follow a run.
 * In a preallocated file, blank space follows even the last run, which can be all that remains of acknowledged records.
 *
 * @param stored the offsets that the replicas have.
 */
export function sortBackupOffsets(
  { holding, intactOffsets, differingOffsets }: ComparedBackup,
  stored: readonly OffsetRange[],
  { isActive }: { readonly isActive: boolean },
): BackupOffsets {
  // Nothing shows where an active segment ended, so any sign of a further record counts there.
  const possible = isActive ? [...intactOffsets, ...signsOfRecords(holding)] : intactOffsets;
  const missing = subtractRanges(mergeRanges(possible), stored);

  const inBoth = commonRanges(intactOffsets, stored);
  return { missing, reused: mergeRanges(commonRanges(inBoth, differingOffsets)) };
}

/** The offsets of frames with a valid checksum, even if they are undecodable or out of order. */
function signsOfRecords({ files, behindDamage = [] }: CopyHolding): OffsetRange[] {
  const undecodable = files.filter((file) => file.firstUnreadablePosition !== undefined);
  return [...readableRangesOf({ files: undecodable }), ...behindDamage];
}
