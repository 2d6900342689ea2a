/* The offsets that a sequential read of one log file reaches. They are consecutive, unless the file has holes. */
import { countOffsets, subtractFromRange, type OffsetRange } from '../../basics/offset-ranges.js';
import { rangeOfStretch, type LostStretch } from '../../control-plane/lost-offsets.js';

export interface FileOffsets {
  readonly baseOffset: bigint;
  readonly records: number;
  /** The declared holes that the read skips, in ascending order. Absent if there are none. */
  readonly holes?: readonly LostStretch[];
}

/** The offset at which the next file starts. Unlike `endOfRecords`, it follows a hole at the end. */
export function nextOffsetOf({ baseOffset, records, holes }: FileOffsets): bigint {
  const end = baseOffset + BigInt(records);
  return holes ? end + countOffsets(holes.map(rangeOfStretch)) : end;
}

export function offsetsOfFile(file: FileOffsets): OffsetRange[] {
  const { baseOffset: first, holes = [] } = file;
  return subtractFromRange({ first, last: nextOffsetOf(file) - 1n }, holes.map(rangeOfStretch));
}

/** The offset of the first record. A file without records gives its base offset. */
export function startOfRecords(file: FileOffsets): bigint {
  return file.holes ? (offsetsOfFile(file)[0]?.first ?? file.baseOffset) : file.baseOffset;
}

/** The offset just past the last record. A file without records gives its base offset. */
export function endOfRecords(file: FileOffsets): bigint {
  if (!file.holes) return nextOffsetOf(file);
  const last = offsetsOfFile(file).at(-1);
  return last ? last.last + 1n : file.baseOffset;
}

/** The positions of the first frames that pass verification, but are out of sequence or undecodable. */
interface InvalidFrames {
  readonly firstOutOfSequencePosition?: number;
  readonly firstUnreadablePosition?: number;
}

/** Whether a file has such frames. Its offsets are then not those that its count suggests. */
export function hasInvalidFrames(file: InvalidFrames): boolean {
  return (
    file.firstOutOfSequencePosition !== undefined || file.firstUnreadablePosition !== undefined
  );
}
