import type { Interruptible } from '../../basics/interruptible.js';
import { isAllZero, type ByteSource } from './byte-source.js';
import { runToEnd } from './walk.js';

/** Most files have no trailing zeros, so the first read is small. */
const FIRST_PIECE_BYTES = 4096;
const PIECE_BYTES = 1024 * 1024;

/** Returns the start of the file's trailing zeros, but no less than `from`. */
export function writtenEnd(source: ByteSource, from: number): number {
  return runToEnd(writtenEndSteps(source, from));
}

/** Interruptible `writtenEnd`. Scans backwards, but yields increasing positions for progress. */
export function* writtenEndSteps(source: ByteSource, from: number): Interruptible<number> {
  for (let end = source.size; end > from;) {
    const start = Math.max(from, end - (end === source.size ? FIRST_PIECE_BYTES : PIECE_BYTES));
    const piece = new Uint8Array(end - start);
    source.readInto(piece, start);
    if (!isAllZero(piece)) return start + piece.findLastIndex((byte) => byte !== 0) + 1;
    yield from + source.size - start;
    end = start;
  }
  return from;
}
