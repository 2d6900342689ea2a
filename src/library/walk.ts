import type { Steps } from '../basics/steps.js';
import type { FrameKernel } from '../format/kernel/frame-kernel.js';
import type { ByteSource } from '../format/scan/byte-source.js';
import { olderWord, type OlderHalt } from '../format/scan/halt.js';
import {
  olderVerdict,
  type OlderVerdict,
  type TailClass,
  type TailShape,
} from '../format/scan/tail.js';
import * as tail from '../format/scan/tail.js';
import type { WalkOptions } from '../format/scan/walk.js';
import * as walk from '../format/scan/walk.js';

/** Why a walk ended: `limit` if its record limit did that before the file ended. */
type End = OlderHalt | 'limit';

export type WalkResult<Ended = End> = walk.WalkResult<Ended>;

/**
 * Reads frames one after another until the first answer that is no frame. Yields the position reached, now
 * and then, so that the caller can show progress or let others run.
 *
 * @throws StorageError if the source cannot be read: that is a storage failure, never damage.
 */
export function* walkSteps(
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
): Steps<WalkResult> {
  const result = yield* walk.walkSteps(source, kernel, options);
  return { ...result, halt: olderWord(result.halt) };
}

/** What the bytes past the last valid frame are. @throws RangeError if the walk did not come that far: `limit`. */
export function classifyTail(halt: End, shape: TailShape): TailClass {
  return tail.classifyTail(reached(halt), shape);
}

/**
 * The node's verdict on a scanned file; `null` when nothing is wrong.
 *
 * @param preallocates whether the store runs with preallocation: a blank tail is then not unreadable.
 * @throws RangeError as `classifyTail`.
 */
export function integrityVerdict(
  halt: End,
  shape: TailShape,
  isSealed: boolean,
  preallocates: boolean,
): OlderVerdict | null {
  return olderVerdict(tail.integrityVerdict(reached(halt), shape, isSealed, preallocates));
}

function reached(halt: End): OlderHalt {
  if (halt !== 'limit') return halt;
  throw new RangeError('a walk that ended at its record limit has not seen the tail');
}
