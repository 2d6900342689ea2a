import { FORMATS, storedAs, type FormatName } from '../../format/frame-format.js';
import { FRAME_HEADER_BYTES } from '../../format/frame/frame.js';
import { readU32 } from '../../format/frame/frame-header.js';
import { readBytes, type ByteSource } from '../../format/scan/byte-source.js';
import { loadBytes } from '../../format/scan/loaded-bytes.js';
import type { FoundFrame } from '../../format/scan/find-frames.js';
import type { FrameRun } from '../../policy/segment/salvage/frame-runs.js';

const SPAN_BYTES = 1024 * 1024;

/** Adjacent valid frames with consecutive offsets. */
export interface FrameSpan {
  readonly position: number;
  readonly end: number;
  readonly first: bigint;
  readonly last: bigint;
}

/** Iterates over a span or run using the length in each frame header. */
export function* framesOf(
  source: ByteSource,
  { position: start, end, first }: FrameSpan | FrameRun,
): Generator<FoundFrame> {
  let offset = first;
  for (let position = start; position < end;) {
    const bytes = FRAME_HEADER_BYTES + readU32(readBytes(source, position, FRAME_HEADER_BYTES), 2);
    yield { position, bytes, offset };
    position += bytes;
    offset++;
  }
}

/** The frames of a run with offsets from `first` to `last`, inclusive. */
export function* framesWithin(
  source: ByteSource,
  run: FrameRun,
  { first, last }: Pick<FrameSpan, 'first' | 'last'>,
): Generator<FoundFrame> {
  for (const frame of framesOf(source, run)) {
    if (frame.offset > last) return;
    if (frame.offset >= first) yield frame;
  }
}

/** A span with a source for its bytes. */
export interface LoadedSpan {
  readonly source: ByteSource;
  readonly span: FrameSpan;
}

/** Loads the frames with offsets from `first` to `last` in spans of about 1 MiB. */
export function* spansOf(
  source: ByteSource,
  run: FrameRun,
  { first, last }: Pick<FrameSpan, 'first' | 'last'>,
): Generator<LoadedSpan> {
  /** Both counts are measured from the start of the run. */
  const skippedFrames = Number(first - run.first);
  const frameCount = Number(last - run.first) + 1;
  let passedFrames = 0;
  for (let position = run.position; position < run.end && passedFrames < frameCount;) {
    const memory = loadBytes(source, position, Math.min(SPAN_BYTES, run.end - position));
    const framesBefore = passedFrames;
    let start = position;
    let end = position;
    while (end + FRAME_HEADER_BYTES <= memory.size && passedFrames < frameCount) {
      const next = end + FRAME_HEADER_BYTES + memory.u32(end + 2);
      // A frame larger than the buffer forms its own span.
      if (next > memory.size && end > position) break;
      end = next;
      if (++passedFrames <= skippedFrames) start = end;
    }
    position = end;
    if (passedFrames <= skippedFrames) continue;
    const from = run.first + BigInt(Math.max(framesBefore, skippedFrames));
    const span = { position: start, end, first: from, last: run.first + BigInt(passedFrames - 1) };
    yield { source: end > memory.size ? source : memory, span };
  }
}

/** Encodes a span as output chunks. `source` contains the span's bytes, usually in memory. */
export type SpanWriter = (
  source: ByteSource,
  span: FrameSpan,
  view: ByteSource,
  format: FormatName,
) => Iterable<Uint8Array>;

/** Outputs the frames in their on-disk format. */
export function* rawFrames(
  source: ByteSource,
  { position, end, first, last }: FrameSpan,
  view: ByteSource,
  format: FormatName,
): Generator<Uint8Array> {
  if (!FORMATS[format].countsBySize) {
    const records = Number(last - first) + 1;
    yield* storedAs(format, view, { position, bytes: end - position, firstOffset: first, records });
    return;
  }
  for (let at = position; at < end; at += SPAN_BYTES) {
    const length = Math.min(SPAN_BYTES, end - at);
    yield loadBytes(source, at, length).slice(at, length);
  }
}
