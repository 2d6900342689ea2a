import type { FrameKernel } from '../kernel/frame-kernel.js';
import type { ByteSource } from './byte-source.js';
import { DamageSieve } from './damage-sieve.js';
import type { FoundFrame } from './resync.js';

/**
 * Finds the whole frames behind a damage that stand where a record may. Yields frames, and numbers (the position reached).
 *
 * @param from where the damage starts: the end of the last good frame.
 * @param offset that of the record that is due there.
 * @param kernel as for `findFrames`.
 */
export function* framesBehind(
  source: ByteSource,
  from: number,
  offset: bigint,
  kernel: FrameKernel,
): Generator<FoundFrame | number, void> {
  for (const step of new DamageSieve(source, from, offset).sift(from + 1, kernel)) {
    if (typeof step === 'number') yield step;
    else yield* step.records;
  }
}
