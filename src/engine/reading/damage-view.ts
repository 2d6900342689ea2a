import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import type { FoundFrame } from '../../format/scan/find-frames.js';

/** A hex dump of the bytes around a corruption. */
export interface DamageView {
  /** Where the corruption starts. */
  readonly position: number;
  /** Position of the first byte shown, a multiple of 16. */
  readonly start: number;
  /** The bytes, as hexadecimal digits. */
  readonly bytes: string;
}

/** File positions. The end is exclusive. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

const LINE_BYTES = 16;
const LINES_BEFORE = 2;
const LINES = 10;

export function readDamageView(source: ByteSource, position: number): DamageView {
  const line = Math.floor(position / LINE_BYTES);
  const start = Math.max(0, line - LINES_BEFORE) * LINE_BYTES;
  const length = Math.min(LINES * LINE_BYTES, source.size - start);
  const bytes = readBytes(source, start, length);
  return { position, start, bytes: Buffer.from(bytes).toString('hex') };
}

/** The position after the last byte shown. */
export function endOfView({ start, bytes }: DamageView): number {
  return start + bytes.length / 2;
}

/**
 * The bytes of a dump that are corrupt: neither part of an intact frame nor blank space.
 *
 * @param frames the intact frames after the corruption that start in the dump, in order.
 * @param blankFrom where the file's blank space starts.
 */
export function corruptRangesIn(
  view: DamageView,
  frames: readonly FoundFrame[],
  blankFrom: number,
): ByteRange[] {
  const ranges: ByteRange[] = [];
  let start = view.position;
  for (const { position, bytes } of frames) {
    ranges.push({ start, end: position });
    start = position + bytes;
  }
  ranges.push({ start, end: Math.min(blankFrom, endOfView(view)) });
  return ranges.filter((range) => range.start < range.end);
}
