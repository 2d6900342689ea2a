/* Reads the corrupt bytes around a run of frames for hints about the run's origin. */
import { readU32, readU64, startsWithMagic } from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import type { ByteSource } from '../../format/scan/byte-source.js';
import { isAllZero, readBytes } from '../../format/scan/byte-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { endOf } from '../judge/outline.js';
import type { Run } from '../repair/catalogue.js';

/** A record boundary: a position in a file, and the offset of the record that starts there. */
export interface Boundary {
  readonly position: number;
  readonly offset: bigint;
}

export function startOf({ position, firstOffset }: Run): Boundary {
  return { position, offset: firstOffset };
}

export function boundaryAfter(run: Run): Boundary {
  return { position: run.position + run.bytes, offset: endOf(run) };
}

/**
 * What follows a run:
 *
 * - `eof`: nothing
 * - `blank`: only zeros
 * - `next_record`: the remains of a frame header
 * - `value_end`: the last bytes of the file's data, which look like the end of an enclosing record
 * - `unknown`: other bytes
 */
export type Ending = 'eof' | 'blank' | 'next_record' | 'value_end' | 'unknown';

const HEADER_COUNT_BYTES = 4;
const OFFSET_END = FRAME_HEADER_BYTES + 8;
const SECTOR_BYTES = 512;

export function endingOf(source: ByteSource, run: Run, nextRun: Run | undefined): Ending {
  const { position, offset } = boundaryAfter(run);
  const rest = source.size - position;
  if (rest === 0) return 'eof';
  const next = Buffer.from(readBytes(source, position, Math.min(rest, MIN_FRAME_BYTES + 4)));
  if (nextRun?.position === position) return 'unknown';
  if (startsWithMagic(next) || (rest >= OFFSET_END && readU64(next, FRAME_HEADER_BYTES) === offset))
    return 'next_record';
  if (nextRun) return 'unknown';
  const writtenBytes = writtenEnd(source, position) - position;
  if (writtenBytes === 0 && rest !== HEADER_COUNT_BYTES) return 'blank';
  // Every value is followed by a header count, whose first three bytes are zero in practice.
  const hasHeaderCount = next.includes(Buffer.alloc(3));
  return writtenBytes < MIN_FRAME_BYTES && hasHeaderCount ? 'value_end' : 'unknown';
}

/** Whether the length fields of the corrupt records lead exactly from one boundary to the other. */
export function lengthsConnect(source: ByteSource, from: Boundary, to: Boundary): boolean {
  let { position, offset } = from;
  for (; offset < to.offset && position + MIN_FRAME_BYTES <= to.position; offset++) {
    const bytes = FRAME_HEADER_BYTES + readU32(readBytes(source, position + 2, 4), 0);
    if (bytes < MIN_FRAME_BYTES) return false;
    position += bytes;
  }
  return position === to.position && offset === to.offset;
}

/** The position of the first non-zero byte from `from` up to `end`, or `end`. */
export function skipZeros(source: ByteSource, from: number, end: number): number {
  for (let position = from; position < end; position += 8 * SECTOR_BYTES) {
    const piece = readBytes(source, position, Math.min(8 * SECTOR_BYTES, end - position));
    if (!isAllZero(piece)) return position + piece.findIndex((byte) => byte !== 0);
  }
  return end;
}

/**
 * Whether a gap looks like preallocated space followed by a stray block. A zeroed sector starts
 * at a sector boundary. Unwritten space starts where the last record ends.
 */
export function isUnwrittenSpace(source: ByteSource, from: number, end: number): boolean {
  const data = skipZeros(source, from, end);
  const leadingZeros = data % (8 * SECTOR_BYTES);
  return (
    from % SECTOR_BYTES > HEADER_COUNT_BYTES &&
    data - leadingZeros > from &&
    leadingZeros < OFFSET_END
  );
}
