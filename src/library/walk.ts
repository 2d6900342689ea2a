import type { Halt } from '../format/scan/halt.js';
import type { TailClass, TailShape } from '../format/scan/tail.js';
import * as tail from '../format/scan/tail.js';
import type * as walk from '../format/scan/walk.js';

/** The result of any scan. It halts with `limit` if it reaches `recordLimit` before the end of the file. */
export type WalkResult = walk.WalkResult<Halt | 'limit'>;

/**
 * Classifies the bytes after the last valid frame.
 *
 * @throws RangeError if `halt` is `limit`, because the scan stopped before it reached the tail.
 */
export function classifyTail(halt: Halt | 'limit', shape: TailShape): TailClass {
  if (halt === 'limit')
    throw new RangeError('cannot classify the tail: the scan stopped at its record limit');
  return tail.classifyTail(halt, shape);
}
