import type { Interruptible } from '../../basics/interruptible.js';
import { FORMATS } from '../frame-format.js';
import { withKernel } from '../kernel/kernel-pool.js';
import { readBytes, type ByteSource } from './byte-source.js';

interface ValidPrefix {
  readonly format: keyof typeof FORMATS;
  readonly baseOffset: bigint;
  readonly records: number;
  readonly validBytes: number;
}

/** Whether an intact frame now follows the frames that a scan found. Reads no further than that frame's window. */
export function* hasNextFrame(
  source: ByteSource,
  { format, baseOffset, records, validBytes: from }: ValidPrefix,
): Interruptible<boolean> {
  // No frame starts with a zero, and a walk would read all the preallocated space.
  if (from >= source.size || readBytes(source, from, 1)[0] === 0) return false;
  const next = { baseOffset: baseOffset + BigInt(records), from, parse: false, recordLimit: 1 };
  const { halt, validBytes } = yield* withKernel((kernel) =>
    FORMATS[format].walk(source, kernel, next),
  );
  // A walk stops before an intact batch that exceeds the limit.
  return halt === 'limit' || validBytes > from;
}
