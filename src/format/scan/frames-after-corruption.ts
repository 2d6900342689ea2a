import type { FrameKernel } from '../kernel/frame-kernel.js';
import type { ByteSource } from './byte-source.js';
import { EmbeddedFrameFilter } from './embedded-frame-filter.js';
import type { FoundFrame } from './find-frames.js';

/**
 * Finds intact frames after corruption, excluding frames embedded in record values. Yields frames
 * and the current position.
 * @param from start of the corruption, which is the end of the last valid frame.
 * @param offset expected offset of the record at `from`.
 * @param kernel see `findFrames`.
 */
export function* findFramesAfterCorruption(
  source: ByteSource,
  from: number,
  offset: bigint,
  kernel: FrameKernel,
): Generator<FoundFrame | number, void> {
  for (const step of new EmbeddedFrameFilter(source, from, offset).classify(from + 1, kernel)) {
    if (typeof step === 'number') yield step;
    else yield* step.records;
  }
}
