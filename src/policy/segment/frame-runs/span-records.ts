import { itemAt } from '../../../basics/lists.js';
import { partitionPoint } from '../../../basics/search.js';
import { framesOfBatch, recordFramesOf } from '../../../format/batch/pack.js';
import { FRAME_HEADER_BYTES } from '../../../format/frame/frame.js';
import { readBytes } from '../../../format/scan/byte-source.js';
import type { ChosenSpan } from '../model/choice.js';
import type { Run } from './catalogue.js';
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

/** Yields the known record frames from an offset onward, until one is missing. */
export type FramesFrom = (offset: bigint) => IteratorObject<Uint8Array, unknown>;

/**
 * Reads the chosen records. A missing record, a conflict or a placeholder ends them.
 * Each call continues the seek of the previous one, so calls with ascending offsets take linear time in total.
 */
export function chosenFrames(
  spans: readonly ChosenSpan<Version>[],
  bytesOf: FileBytes,
): FramesFrom {
  const lastStarts = new Map<Run, RunCursor>();

  /** May continue beyond the version's span. */
  function* framesOf({ made, holders: [holder] }: Version, offset: bigint): Generator<Uint8Array> {
    if (made && made.kind !== 'filled') {
      yield* made.isBatch ? recordFramesOf(made.frame, offset) : [made.frame];
      return;
    }
    if (!holder) return;

    const start = lastStarts.get(holder.run) ?? new RunCursor(holder.run, bytesOf);
    lastStarts.set(holder.run, start);
    start.seekOffset(offset);

    const cursor = new RunCursor(holder.run, bytesOf);
    cursor.jump(start.record, start.position);
    while (cursor.bytesLeft > 0) {
      const frame = readBytes(cursor.source, cursor.position, cursor.frameBytes());
      cursor.jump(cursor.record + 1, cursor.position + frame.length);
      yield frame;
    }
  }

  return function* (offset) {
    let at = partitionPoint(spans.length, (index) => itemAt(spans, index).end <= offset);
    for (let span; (span = spans[at]) && span.first <= offset; at++) {
      if (span.kind !== 'known' || span.version.isFilled) return;
      yield* framesOf(span.version, offset).take(Number(span.end - offset));
      offset = span.end;
    }
  };
}

export function cursorAt(version: Version, offset: bigint, bytesOf: FileBytes): RunCursor | null {
  const [holder] = version.holders;
  if (!holder) return null;
  const cursor = new RunCursor(holder.run, bytesOf);
  cursor.seekOffset(offset);
  return cursor;
}
