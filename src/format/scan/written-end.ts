import type { Interruptible } from '../../basics/interruptible.js';
import { isAllZero, type ByteSource } from './byte-source.js';
import { runToEnd } from './walk.js';

const PIECE_BYTES = 1024 * 1024;

/** Returns the start of the file's trailing zeros, but no less than `from`. */
export function writtenEnd(source: ByteSource, from: number): number {
  return runToEnd(writtenEndSteps(source, from));
}

/** Interruptible `writtenEnd`. Scans backwards, but yields increasing positions for progress. */
export function* writtenEndSteps(source: ByteSource, from: number): Interruptible<number> {
  for (let end = source.size; end > from; end = Math.max(from, end - PIECE_BYTES)) {
    const start = Math.max(from, end - PIECE_BYTES);
    const piece = new Uint8Array(end - start);
    source.readInto(piece, start);
    if (!isAllZero(piece)) return start + piece.findLastIndex((byte) => byte !== 0) + 1;
    yield from + source.size - start;
  }
  return from;
}
