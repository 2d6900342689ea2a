import { readU64, startsWithMagic } from '../../format/frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES, TIMESTAMP_AT } from '../../format/frame/frame.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import { endOf } from '../model/outline.js';
import type { Run } from './catalogue.js';
import type { Boundary } from './gap-evidence.js';

export function startOf({ position, firstOffset }: Run): Boundary {
  return { position, offset: firstOffset };
}

export function boundaryAfter(run: Run): Boundary {
  return { position: run.position + run.bytes, offset: endOf(run) };
}

/** The start of a file according to its first frame header, which may be corrupt. */
export function claimedStart(source: ByteSource): Boundary | null {
  if (source.size < TIMESTAMP_AT) return null;
  return { position: 0, offset: readU64(readBytes(source, 0, TIMESTAMP_AT), FRAME_HEADER_BYTES) };
}

/**
 * What follows a run:
 *
 * - `eof`: nothing
 * - `blank`: only zeros
 * - `next_record`: the remains of a frame header
 * - `value`: what looks like the rest of an enclosing record: its last bytes, or an unrelated frame
 * - `unknown`: other bytes
 */
export type Ending = 'eof' | 'blank' | 'next_record' | 'value' | 'unknown';

const HEADER_COUNT_BYTES = 4;

export function endingOf(source: ByteSource, run: Run, nextRun: Run | undefined): Ending {
  const { position, offset } = boundaryAfter(run);
  const rest = source.size - position;
  if (rest === 0) return 'eof';
  const next = Buffer.from(readBytes(source, position, Math.min(rest, MIN_FRAME_BYTES + 4)));
  if (nextRun?.position === position) return 'value';
  if (
    startsWithMagic(next) ||
    (rest >= TIMESTAMP_AT && readU64(next, FRAME_HEADER_BYTES) === offset)
  )
    return 'next_record';
  if (nextRun) return 'unknown';
  const writtenBytes = writtenEnd(source, position) - position;
  if (writtenBytes === 0 && rest !== HEADER_COUNT_BYTES) return 'blank';
  // Every value is followed by a header count, whose first three bytes are zero in practice.
  const hasHeaderCount = next.includes(Buffer.alloc(3));
  return writtenBytes < MIN_FRAME_BYTES && hasHeaderCount ? 'value' : 'unknown';
}
