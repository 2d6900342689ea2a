/* Finds where the records of a log file end, in spite of corruption and bad sectors. */
import type { Interruptible } from '../../basics/interruptible.js';
import type { FrameFormat } from '../../format/frame-format.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import { withKernel } from '../../format/kernel/kernel-pool.js';
import {
  isAllZero,
  prefixSource,
  readBytes,
  type ByteSource,
} from '../../format/scan/byte-source.js';
import { sumFrames } from '../../format/scan/find-frames.js';
import { readLogFile } from '../../format/scan/read-log-file.js';
import { TolerantSource } from '../../format/scan/tolerant-source.js';
import { runToEnd } from '../../format/scan/walk.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { framesFrom } from '../../policy/segment/frame-runs/corrupt-regions.js';
import { requireKnownBatches } from './newer-files.js';

/** These facts are defined in `COPY_FACTS`. */
export interface LogEnd {
  readonly endOffset: bigint;
  readonly corruptTailOffset: bigint | null;
  readonly framesEndOffset: bigint | null;
}

interface FileStart {
  readonly path: string;
  readonly baseOffset: bigint;
  readonly sealed: boolean;
}

/** @throws RefusedError `ENEWER` if a newer batch hides the end. */
export function readLogEnd(file: ByteSource, start: FileStart): LogEnd {
  return runToEnd(withKernel((kernel) => findEnd(new TolerantSource(file), kernel, start)));
}

function* findEnd(
  file: TolerantSource,
  kernel: FrameKernel,
  { path, baseOffset, sealed }: FileStart,
): Interruptible<LogEnd> {
  const reading = yield* readLogFile(file, kernel, { baseOffset, parse: false });
  const { format, validBytes, isDamaged, state } = reading;
  const endOffset = baseOffset + BigInt(state.records);
  const intactEnd = { endOffset, corruptTailOffset: null, framesEndOffset: endOffset };
  if (!isDamaged) return intactEnd;
  yield* requireKnownBatches(path, file, reading);

  const later = format.findAfterCorruption(file, validBytes, endOffset, kernel);
  const { lastOffset, endPosition } = yield* sumFrames(later, endOffset);
  if (lastOffset !== null && lastOffset >= endOffset) {
    const end = lastOffset + 1n;
    const isKnown = readablePart(file, format, endPosition ?? validBytes) !== null;
    return { endOffset: end, corruptTailOffset: null, framesEndOffset: isKnown ? end : null };
  }

  const source = readablePart(file, format, validBytes);
  if (!source) return { endOffset, corruptTailOffset: endOffset, framesEndOffset: null };
  if (source !== file && writtenEnd(source, validBytes) <= validBytes) return intactEnd;
  if (!sealed && format.isUnfinished(source, validBytes)) return intactEnd;

  const frames = framesFrom({ source, position: validBytes, offset: endOffset });
  return { endOffset, corruptTailOffset: endOffset, framesEndOffset: frames.end };
}

/**
 * Returns the part of the file that precedes its first bad sector after `position`, or `null` if that sector may hide
 * records. A sector that follows blank space hides none. Example: a follower's records end at byte 1,500, and the
 * sector at byte 40,960 of its preallocated space is unreadable.
 */
function readablePart(
  file: TolerantSource,
  format: FrameFormat,
  position: number,
): ByteSource | null {
  const hole = file.holes.find((one) => one.position + one.bytes > position);
  if (!hole) return file;

  // A value can have zeros too, so the frame at `position` must end before them.
  const front = readBytes(file, position, Math.min(MIN_FRAME_BYTES, file.size - position));
  if (position + format.claim(front, front.length) > hole.position) return null;

  const blankFrom = hole.position - FRAME_HEADER_BYTES;
  const followsBlankSpace =
    blankFrom >= position && isAllZero(readBytes(file, blankFrom, FRAME_HEADER_BYTES));
  return followsBlankSpace ? prefixSource(file, hole.position) : null;
}
