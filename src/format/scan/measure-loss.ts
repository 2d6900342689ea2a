/*
 * Since 0.30, the server seals the only copy of an active segment if its last file is corrupt, and declares the
 * unreadable offsets lost. This predicts those offsets. The server never searches for frames, so it can discard intact ones.
 */
import type { Interruptible } from '../../basics/interruptible.js';
import { formatOf } from '../frame-format.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import type { ByteSource } from './byte-source.js';
import { reachOfFrame } from './frame-extents.js';
import { landingAfter } from './tail-proof.js';
import { isDamagedEnd } from './tail.js';

/** Offsets that such a seal declares lost. */
export interface AbandonedOffsets {
  readonly first: bigint;
  /** Inclusive; `null` for all the rest. */
  readonly last: bigint | null;
}

/**
 * Steps over each corrupt frame whose length leads to the next frame. Any other corruption costs the rest of the file.
 * Periodically yields the position reached.
 *
 * Example: a bit flips in the value of offset 3 of 8, and only that offset is lost. If its header is zeroed instead,
 * the intact offsets 4 to 7 are lost too.
 */
export function* measureLoss(
  source: ByteSource,
  kernel: FrameKernel,
  baseOffset: bigint,
): Interruptible<AbandonedOffsets[]> {
  const format = formatOf(source);
  const lost: AbandonedOffsets[] = [];

  for (let start = { baseOffset, from: 0 }; ;) {
    const options = { ...start, parse: false, placed: true };
    const { halt, validBytes, state } = yield* format.walk(source, kernel, options);
    if (halt === 'limit' || !isDamagedEnd({ halt, validBytes }, source.size)) return lost;

    const first = state.nextOffset;
    const frame = reachOfFrame(source, validBytes, format.name);
    const next = frame && landingAfter(source, frame, first);
    if (!frame || next === null) return [...lost, { first, last: null }];

    lost.push({ first, last: next - 1n });
    start = { baseOffset: next, from: frame.end };
  }
}
