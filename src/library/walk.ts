import type { Interruptible } from '../basics/interruptible.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import { toLegacyFault, type OlderHalt } from '../format/scan/halt.js';
import type { TailClass, TailShape } from '../format/scan/tail.js';
import * as tail from '../format/scan/tail.js';
import type { WalkOptions } from '../format/scan/walk.js';
import * as walk from '../format/scan/walk.js';

/**
 * Why a scan stopped. `limit` means that it reached its record limit before the end of the file.
 */
type End = OlderHalt | 'limit';

export type WalkResult<Ended = End> = walk.WalkResult<Ended>;

/**
 * Reads frames sequentially until no valid frame follows. Periodically yields its position, so that
 * the caller can show progress or run other work.
 *
 * @throws StorageError if the source cannot be read. Read errors are never treated as corruption.
 */
export function* walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Interruptible<WalkResult> {
  const result = yield* walk.walkSteps(source, kernel, options);
  return { ...result, halt: toLegacyFault(result.halt) };
}

/**
 * Classifies the bytes after the last valid frame.
 *
 * @throws RangeError if `halt` is `limit`, because the scan did not reach the tail.
 */
export function classifyTail(halt: End, shape: TailShape): TailClass {
  return tail.classifyTail(requireTailReached(halt), shape);
}

function requireTailReached(halt: End): OlderHalt {
  if (halt !== 'limit') return halt;
  throw new RangeError('cannot classify the tail: the scan stopped at its record limit');
}
