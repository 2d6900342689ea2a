/* `dump` reads a file with declared holes one readable part at a time. */
import type { Interruptible } from '../../basics/interruptible.js';
import type { LostStretch } from '../../control-plane/lost-offsets.js';
import type { FrameFormat } from '../../format/frame-format.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import type { CrossedHole, DeclaredHole } from '../../format/sidecar/holes.js';

/** The bytes of a file between two holes, or between a hole and an end of the file. */
export interface FilePart {
  readonly start: number;
  readonly end: number;
  /** The offset that is expected at `start`. */
  readonly baseOffset: bigint;
  /** Only the last part can end in corruption or blank space. */
  readonly isLast: boolean;
}

/** Scans a file to find where its holes start, which no manifest records. Periodically yields the position. */
export function* crossHoles(
  file: ByteSource,
  format: FrameFormat,
  baseOffset: bigint,
  holes: readonly DeclaredHole[],
): Interruptible<readonly CrossedHole[]> {
  if (holes.length === 0) return [];
  const scan = { format, baseOffset, holes, parse: false };
  const reading = yield* withKernel((kernel) => readLogFile(file, kernel, scan));
  return reading.holes;
}

/** Lists the parts and the holes of a file in order, without those that end before `fromOffset`. */
export function partsOfFile(
  { baseOffset, fileBytes }: { readonly baseOffset: bigint; readonly fileBytes: number },
  holes: readonly CrossedHole[],
  fromOffset: bigint,
): (FilePart | LostStretch)[] {
  const parts: (FilePart | LostStretch)[] = [];
  let next = { start: 0, baseOffset };
  for (const { from, count, bound, position, resume } of holes) {
    if (fromOffset < from) parts.push({ ...next, end: position, isLast: false });
    if (fromOffset < from + count) parts.push({ from, count, bound });
    next = { start: resume, baseOffset: from + count };
  }
  return [...parts, { ...next, end: fileBytes, isLast: true }];
}
