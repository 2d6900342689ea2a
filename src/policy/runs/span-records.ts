import { framesOfBatch } from '../../format/batch/pack.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import type { ChosenSpan } from '../model/choice.js';
import { RunCursor, type FileBytes } from './run-cursor.js';
import type { Version } from './span.js';

/** The timestamp of the record at `offset`; `null` unless the span is known and contains it. */
export function timestampAt(
  span: ChosenSpan<Version> | undefined,
  offset: bigint,
  bytesOf: FileBytes,
): bigint | null {
  if (span?.kind !== 'known' || offset < span.first || offset >= span.end) return null;
  const { made } = span.version;
  if (made?.kind === 'filled') return made.timestamp;
  if (made) {
    const frame = made.isBatch ? framesOfBatch(made.frame, offset, 1) : Buffer.from(made.frame);
    return frame.readBigUInt64BE(FRAME_HEADER_BYTES + 8);
  }
  return cursorAt(span.version, offset, bytesOf)?.timestamp() ?? null;
}

export function cursorAt(version: Version, offset: bigint, bytesOf: FileBytes): RunCursor | null {
  const [holder] = version.holders;
  if (!holder) return null;
  const cursor = new RunCursor(holder.run, bytesOf);
  cursor.seekOffset(offset);
  return cursor;
}
