/* The scan of a file with holes. It mirrors the server's verification and recovery since 0.30. */
import type { Interruptible } from '../../basics/interruptible.js';
import type { FrameFormat } from '../frame-format.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import type { CrossedHole, DeclaredHole } from '../sidecar/holes.js';
import type { ByteSource } from './byte-source.js';
import type { Halt } from './halt.js';
import type { WalkOptions, WalkResult } from './walk.js';

export interface WalkAcrossHoles extends WalkResult<Halt | 'limit'> {
  readonly holes: readonly CrossedHole[];
}

/**
 * Scans consecutive frames. If the scan halts, for any reason, where the next hole's first offset is expected, it
 * continues after that hole. A halt anywhere else ends the scan.
 *
 * Example: the hole is offset 3. Corruption at offset 3 is skipped. Corruption at offset 2 or 4 is reported.
 *
 * @param holes in ascending order.
 */
export function* walkAcrossHoles(
  format: FrameFormat,
  source: ByteSource,
  kernel: FrameKernel,
  options: WalkOptions,
  holes: readonly DeclaredHole[],
): Interruptible<WalkAcrossHoles> {
  // Every release that knows holes checks the offsets, and accepts a payload that does not parse.
  const checked = holes.length > 0 ? { ...options, parse: false, placed: true } : options;
  const crossed: CrossedHole[] = [];

  let end = yield* format.walk(source, kernel, checked);
  for (const hole of holes) {
    const { halt, state, validBytes } = end;
    if (halt === 'limit' || state.nextOffset !== hole.from) break;

    // A hole that follows the last requested record is beyond the limit.
    if (state.records === options.recordLimit)
      return { halt: 'limit', validBytes, state, holes: crossed };

    crossed.push({ ...hole, position: validBytes });
    state.skip(hole.count);
    end = yield* format.walk(source, kernel, { ...checked, from: hole.resume, state });
  }
  return { halt: end.halt, validBytes: end.validBytes, state: end.state, holes: crossed };
}
