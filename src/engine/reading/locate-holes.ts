/*
 * The server declares a loss in the metadata first, and writes the manifests afterwards. Until then, and if a manifest
 * is deleted, only the seal says which corruption is declared.
 */
import { larger, smaller } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { isOperatorSeal } from '../../control-plane/lost-offsets.js';
import type { Seal } from '../../control-plane/seal.js';
import { formatOf, type FrameFormat } from '../../format/frame-format.js';
import type { FrameKernel } from '../../format/kernel/frame-kernel.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { isDamagedEnd } from '../../format/scan/tail.js';
import type { DeclaredHole } from '../../format/sidecar/holes.js';
import { claimedFrame, firstOffsetOf, reachOfFrame } from '../../format/scan/frame-extents.js';

/** A seal with lost offsets, as it applies to one log file. */
export interface LossInFile {
  readonly seal: Seal;
  /** The base offset of the copy's next file; `null` for its last file. */
  readonly nextBaseOffset: bigint | null;
}

/**
 * Finds the holes that a seal's lost offsets make in a file, up to the first corruption that they do not explain.
 * Periodically yields the position reached.
 *
 * Corruption is a hole if it starts at a lost stretch, and the frame after that stretch is found. If the stretch
 * ends the file or the segment, the hole is the rest of the file.
 */
export function* locateHoles(
  source: ByteSource,
  kernel: FrameKernel,
  baseOffset: bigint,
  { seal, nextBaseOffset }: LossInFile,
): Interruptible<DeclaredHole[]> {
  // An operator's seal declares no corruption: whatever follows its records is an overrun.
  if (isOperatorSeal(seal.lost)) return [];

  const format = formatOf(source);
  const holes: DeclaredHole[] = [];
  let start = { baseOffset, from: 0 };
  for (const stretch of seal.lost) {
    const from = larger(stretch.from, baseOffset);
    const stretchEnd = stretch.from + stretch.count;
    const end = nextBaseOffset === null ? stretchEnd : smaller(stretchEnd, nextBaseOffset);
    if (end <= from) continue;

    const { halt, validBytes, state } = yield* format.walk(source, kernel, {
      ...start,
      parse: false,
      placed: true,
    });
    const isDamaged = halt !== 'limit' && isDamagedEnd({ halt, validBytes }, source.size);
    if (!isDamaged || state.nextOffset !== from) break;

    const isLast = end === nextBaseOffset || stretch.from === seal.endOffset;
    const resume = isLast
      ? source.size
      : yield* findFrameAfter(source, kernel, format, { position: validBytes, from, end });
    if (resume === null) break;

    holes.push({ from, count: end - from, bound: stretch.bound, resume });
    start = { baseOffset: end, from: resume };
  }
  return holes;
}

/** Returns the position of the frame with the offset `end`, or `null`. The corruption starts at `position`. */
function* findFrameAfter(
  source: ByteSource,
  kernel: FrameKernel,
  format: FrameFormat,
  {
    position,
    from,
    end,
  }: { readonly position: number; readonly from: bigint; readonly end: bigint },
): Interruptible<number | null> {
  // The frame after the hole may have become corrupt too, and then no search finds it.
  const corrupt = reachOfFrame(source, position, format.name);
  const next = corrupt && claimedFrame(source, corrupt.end);
  if (next && firstOffsetOf(next) === end) return next.position;

  for (const step of format.findAfterCorruption(source, position, from, kernel)) {
    if (typeof step === 'number') yield step;
    else if (step.offset === end) return step.position;
  }
  return null;
}
