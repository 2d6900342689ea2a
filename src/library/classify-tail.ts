import type { Halt } from '../format/scan/halt.js';
import type { TailClass, TailShape } from '../format/scan/tail.js';
import * as tail from '../format/scan/tail.js';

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
