/*
 * Finds the records that exist only in a backup. Example: offset 2 of 10 was corrupt. The operator copied the file,
 * truncated it after offset 1 and started the node, which has since stored other records at offsets 2 to 11.
 * Only the backup still has the original offsets 3 to 9.
 */
import {
  intersectRanges,
  mergeRanges,
  subtractRanges,
  type OffsetRange,
} from '../common/offset-ranges.js';
import {
  inSequenceRangesOf,
  intactEndOf,
  readableRangesOf,
  type CopyHolding,
} from '../model/copy-holding.js';

export interface ComparedBackup {
  readonly holding: CopyHolding;
  /** The intact records of the files that also have an undecodable frame. */
  readonly decodable: readonly OffsetRange[];
  /** The offsets at which the backup and a replica differ, including those that only one of them has. */
  readonly differs: readonly OffsetRange[];
}

export interface BackupOffsets {
  /** No replica has a record at these offsets. */
  readonly missing: readonly OffsetRange[];
  /** The replicas have other records at these offsets. */
  readonly reused: readonly OffsetRange[];
}

/**
 * A run after corruption is `doubtful` if more bytes follow it, because it could be part of the corrupt record's
 * value. Preallocated space is such bytes too, so a doubtful run is often all that remains of acknowledged records.
 *
 * @param stored the offsets that the replicas have.
 */
export function offsetsOnlyInBackup(
  { holding, decodable, differs }: ComparedBackup,
  stored: readonly OffsetRange[],
  { isActive }: { readonly isActive: boolean },
): BackupOffsets {
  const afterCorruption = holding.behindDamage ?? [];
  const certain = [
    ...inSequenceRangesOf(holding),
    ...afterCorruption.filter(({ doubtful }) => !doubtful),
  ];

  // Nothing shows where an active segment ended, so every sign of a further record counts.
  const undecodableFiles = holding.files.filter(
    ({ firstUnreadablePosition }) => firstUnreadablePosition !== undefined,
  );
  const possible = [...afterCorruption, ...readableRangesOf({ files: undecodableFiles })];
  const mayBeMissing = isActive ? [...certain, ...possible] : certain;

  // A node seals a segment soon after it has reused the offsets. The last run must then still count, as it does in
  // a file without preallocated space.
  const endOffset = intactEndOf(holding);
  const lastRun = afterCorruption.filter(({ last }) => last + 1n === endOffset);
  const mayBeReused = mergeRanges([
    ...certain,
    ...decodable,
    ...(isActive ? afterCorruption : lastRun),
  ]);
  const differing = differs.flatMap((range) => intersectRanges(stored, range));

  return {
    missing: subtractRanges(mergeRanges(mayBeMissing), stored),
    reused: mergeRanges(differing.flatMap((range) => intersectRanges(mayBeReused, range))),
  };
}
