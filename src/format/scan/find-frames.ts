import type { Interruptible } from '../../basics/interruptible.js';
import type { ByteSource } from './byte-source.js';
import { CandidateCheck } from './candidate-check.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../frame/frame.js';
import { readU32 } from '../frame/frame-header.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { createKernel } from '../kernel/create-kernel.js';
import { SlidingWindow } from './sliding-window.js';

/** The valid frames after the first corrupt byte. Sizes and positions are in bytes. */
export interface Beyond {
  readonly frames: number;
  /** Record count, which can exceed `frames` in a batch file. */
  readonly records: number;
  /**
   * Number of records at or above the next expected offset. The other records are old versions of
   * records in the file's valid prefix.
   */
  readonly newFrames: number;
  readonly bytes: number;
  readonly firstPosition: number | null;
  readonly firstOffset: bigint | null;
  readonly lastOffset: bigint | null;
  /** End of the last frame. */
  readonly endPosition: number | null;
}

/** A frame found by searching. It is well formed and matches its checksum. */
export interface FoundFrame {
  readonly position: number;
  /** Bytes of the whole frame, header included. */
  readonly bytes: number;
  readonly offset: bigint;
  /** Record count; set only for batches. */
  readonly records?: number;
}

/**
 * Totals the frames that a search finds, and yields its positions.
 * @param nextOffset expected offset of the next record.
 * @param onFrame called for each frame.
 */
export function* sumFrames(
  search: Iterable<FoundFrame | number>,
  nextOffset: bigint,
  onFrame?: (frame: FoundFrame) => void,
): Interruptible<Beyond> {
  let frames = 0;
  let records = 0;
  let newFrames = 0;
  let bytes = 0;
  let first: FoundFrame | null = null;
  let last: FoundFrame | null = null;
  for (const step of search) {
    if (typeof step === 'number') {
      yield step;
      continue;
    }
    onFrame?.(step);
    frames++;
    const { records: count = 1 } = step;
    records += count;
    newFrames +=
      step.offset >= nextOffset ? count : Math.max(0, count - Number(nextOffset - step.offset));
    bytes += step.bytes;
    first ??= step;
    last = step;
  }
  return {
    frames,
    records,
    newFrames,
    bytes,
    firstPosition: first?.position ?? null,
    firstOffset: first?.offset ?? null,
    lastOffset: last && last.offset + BigInt((last.records ?? 1) - 1),
    endPosition: last && last.position + last.bytes,
  };
}

/**
 * Finds every frame at or after `from` with a valid magic, length, field lengths and checksum.
 * Continues at the end of each match, and otherwise at the next byte. Yields frames and the current
 * position.
 * @param kernel needs a window of at least 64 bytes, for exclusive use during the search. Reuse a
 *   kernel: creating one costs more than searching a small file.
 */
export function* findFrames(
  source: ByteSource,
  from: number,
  kernel: FrameKernel = createKernel(),
): Generator<FoundFrame | number, void> {
  const { window } = kernel;
  const file = new SlidingWindow(source, window);
  const check = new CandidateCheck(file, from);
  let position = from;
  while (position + MIN_FRAME_BYTES <= source.size) {
    const remainingBytes = source.size - position;
    const end = file.slideTo(position);
    let at = kernel.findCandidate(0, end, remainingBytes);
    while (at + FRAME_HEADER_BYTES <= end) {
      const length = readU32(window, at + 2);
      const frameAt = position + at;
      const precheck = check.precheck(frameAt, length);
      let isValid = precheck !== 'refused';
      if (isValid) {
        const checksum =
          check.checksumNow(frameAt, length, kernel, at, end) ??
          (yield* check.checksum(frameAt, length));
        isValid = checksum === readU32(window, at + 6);
      }
      if (isValid && precheck === 'headers') isValid = yield* check.headersParse(frameAt, length);
      if (isValid) {
        const offset = check.u64(frameAt + FRAME_HEADER_BYTES);
        yield { position: frameAt, bytes: FRAME_HEADER_BYTES + length, offset };
      }
      at += isValid ? FRAME_HEADER_BYTES + length : 1;
      if (at < end) at = kernel.findCandidate(at, end, remainingBytes);
    }
    position += at;
    yield position;
  }
}
