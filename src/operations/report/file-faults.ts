import type { DamagedFile } from '../../engine/reading/damaged-file.js';
import type { OffsetRange } from '../../basics/offset-ranges.js';
import { lostEnd, outOfSequence, unreadableFrame } from '../../policy/segment/findings/files.js';
import type { FileFinding } from '../../policy/segment/findings/finding.js';
import { readableRangesOf, type ComparedFile } from '../../policy/segment/model/copy-holding.js';
import type { ReportedCopyDetails } from './reported-segment.js';

/** A defect that a node's verification accepts, so the file's tail class does not show it. */
export interface FileFault {
  readonly finding: FileFinding;
  readonly position: number;
}

/**
 * Lists the defects that `inspect` reports in addition to a file's tail class.
 *
 * @param damaged the file's corruption, if it has any. Like a node, `inspect` stops there.
 */
export function faultsOf(file: ComparedFile, damaged?: DamagedFile): FileFault[] {
  const end = damaged?.integrity?.position ?? Infinity;
  const hasLostEnd = file.namedEnd !== undefined && !damaged;
  return [
    { finding: unreadableFrame, position: file.firstUnreadablePosition },
    { finding: lostEnd, position: hasLostEnd ? file.valid : undefined },
    { finding: outOfSequence, position: file.firstOutOfSequencePosition },
  ].flatMap(({ finding, position }) =>
    position !== undefined && position < end ? { finding, position } : [],
  );
}

/** The offsets that are known to be readable. In a file with invalid frames, their number is unknown. */
export function readableOffsetsOf(details: ReportedCopyDetails): OffsetRange[] {
  const files = details.files.flatMap((file) => {
    const damaged = damageIn(details, file);
    const hasInvalidFrames = faultsOf(file, damaged).some(({ finding }) => finding !== lostEnd);
    return hasInvalidFrames ? [] : { ...file, records: (damaged ?? file).records };
  });
  return readableRangesOf({ files });
}

/** The corruption of one of a copy's files; `undefined` if it has none, or if the copy is not mapped. */
export function damageIn(
  { damaged }: ReportedCopyDetails,
  file: ComparedFile,
): DamagedFile | undefined {
  return damaged.find(({ baseOffset }) => baseOffset === file.baseOffset);
}
