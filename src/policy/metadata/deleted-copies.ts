/* Compares the offsets and sizes of copies with the recorded deletions of their segment name. */
import type { DeletedSegment } from '../../control-plane/listed-segment.js';
import { mayEndAt, type CopyProbe } from './cluster-files.js';

/** Whether the copy starts where the deleted segment did, or at one of its later files. */
export function startsWithin(copy: CopyProbe, deletion: DeletedSegment): boolean {
  const start = copy.baseOffset() ?? deletion.startOffset;
  return start === deletion.startOffset || isPartlyDeleted(copy, deletion);
}

/** The number of copies with records whose size or end is that of no deletion. Reads each copy in full. */
export function countOtherExtents(
  copies: readonly CopyProbe[],
  deletions: readonly DeletedSegment[],
): number {
  // The extent serves to detect a reused name. A retired topic has none, and its active segments have no known extent.
  if (deletions.at(-1)?.isRetired) return 0;

  // Without replication one copy is a majority, so the end must identify the rest of a deleted copy.
  const isRest = (copy: CopyProbe, deletion: DeletedSegment): boolean =>
    copies.length === 1 &&
    isPartlyDeleted(copy, deletion) &&
    copy.endOffset() === deletion.endOffset;
  const matches = (copy: CopyProbe, deletion: DeletedSegment): boolean =>
    startsWithin(copy, deletion) && (hasExtentOf(copy, deletion) || isRest(copy, deletion));

  const written = copies.filter((copy) => copy.recordBytes() !== 0n);
  return written.filter((copy) => !deletions.some((deletion) => matches(copy, deletion))).length;
}

/** The size alone can match by chance. Example: 20 records of 50 bytes were deleted, and the copy has 10 of 100. */
function hasExtentOf(copy: CopyProbe, { byteSize, endOffset }: DeletedSegment): boolean {
  if (copy.recordBytes() !== byteSize) return false;
  return endOffset === undefined || copy.endOffset() === null || mayEndAt(copy, endOffset);
}

/** A node that is killed while it deletes a copy can keep only the later files. */
function isPartlyDeleted(copy: CopyProbe, deletion: DeletedSegment): boolean {
  const { startOffset, endOffset: end = startOffset } = deletion;
  const start = copy.baseOffset() ?? startOffset;
  return startOffset < start && start < end && (copy.endOffset() ?? start) <= end;
}
