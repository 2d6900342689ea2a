import type { Interruptible } from '../../../basics/interruptible.js';
import {
  FORMATS,
  storedPosition,
  viewPosition,
  type FrameFormat,
} from '../../../format/frame-format.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import { PlaceholderCollector } from '../../../format/healing/placeholder-collector.js';
import type { FrameKernel } from '../../../format/kernel/frame-kernel.js';
import { readBytes, type ByteSource } from '../../../format/scan/byte-source.js';
import { findFramesAfterCorruption } from '../../../format/scan/frames-after-corruption.js';
import {
  readLogFile,
  type LogFileReading,
  type ReadLogFileOptions,
} from '../../../format/scan/read-log-file.js';
import { findFrames } from '../../../format/scan/find-frames.js';
import { mapPositions, type UnreadableFrame } from '../../../format/scan/walk.js';
import type { OffsetRange } from '../../../basics/offset-ranges.js';
import { RunCollector, type Mark, type Run } from './catalogue.js';
import { hasNextFrame } from '../../../format/scan/next-frame.js';

/** A file's verification result and its intact records. */
export interface ScannedRuns {
  /** The result of verifying the stored frames, without parsing or decompressing them. */
  readonly stored: LogFileReading;
  /** The records as record frames: the file itself, unless it contains batches. */
  readonly view: ByteSource;
  /** The result of reading the records in `view`. */
  readonly shown: LogFileReading;
  /** Positions refer to `view`. */
  readonly runs: readonly Run[];
  /** File position of the first frame that verifies but cannot be decoded, or `null`. */
  readonly unreadablePosition: number | null;
  /** Offsets that contain placeholders. */
  readonly filled: readonly OffsetRange[];
}

export interface FileToScan extends Pick<
  ReadLogFileOptions,
  'endOffset' | 'holes' | 'sidecar' | 'content' | 'onValidBytes'
> {
  /** The file index to store in the runs. */
  readonly number: number;
  /** `null` if the file name has no offset. The offsets stored in the records are then trusted. */
  readonly baseOffset: bigint | null;
  readonly format: FrameFormat;
  /** A node may be appending to the file. */
  readonly mayGrow?: boolean;
  /** Called once the valid prefix is known, before the rest of the file is searched. */
  readonly onWalked?: (stored: LogFileReading) => void;
  /** Receives the valid prefix as record frames, in ordered chunks. */
  readonly onRecords?: (frames: Uint8Array) => void;
}

/**
 * Finds every intact record in a file: first the chain, by reading sequentially, then any frames
 * after corruption, by searching. Frames outside the chain are identified by their stored offsets.
 * This includes out-of-sequence frames, which follow a missing record or belong to another segment.
 * Yields the position reached.
 */
export function* scanRuns(
  source: ByteSource,
  kernel: FrameKernel,
  { number: file, baseOffset, mayGrow, onRecords, onWalked, ...options }: FileToScan,
): Interruptible<ScannedRuns> {
  const view = options.format.view(source, baseOffset);
  const isOwnView = view === source;
  const firstOffset = baseOffset ?? firstStoredOffset(view);
  const marks: Mark[] = [];
  const onReached = (record: number, position: number): void =>
    void marks.push({ record, position });
  const filled = new PlaceholderCollector();
  const unparsedFrames: UnreadableFrame[] = [];
  const onValidBytes = (bytes: Uint8Array): void => {
    options.onValidBytes?.(bytes);
    onRecords?.(bytes);
  };
  const walked = yield* readLogFile(source, kernel, {
    ...options,
    baseOffset: firstOffset,
    parse: false,
    ...(isOwnView && {
      onReached,
      onValidBytes,
      filled,
      onUnreadable: (frame) => void unparsedFrames.push(frame),
    }),
  });
  const stored = mayGrow && isOwnView ? yield* beforeAppend(source, walked, firstOffset) : walked;
  onWalked?.(stored);
  let shown = stored;
  if (!isOwnView || unparsedFrames.length > 0) {
    marks.length = 0;
    const listeners = isOwnView ? {} : { filled, ...(onRecords && { onValidBytes: onRecords }) };
    const steps = readLogFile(view, kernel, {
      baseOffset: firstOffset,
      parse: true,
      format: FORMATS.record,
      holes: walked.holes.map((hole) => ({ ...hole, resume: viewPosition(view, hole.resume) })),
      onReached,
      ...listeners,
    });
    shown = yield* mapPositions(steps, () => stored.validBytes);
  }
  const { state, validBytes: bytes } = shown;
  const { records } = state;
  const collector = new RunCollector(file);
  const inFile = (position: number): number => storedPosition(view, position);
  if (state.outOfSequence > 0)
    yield* mapPositions(collectMisplaced(view, kernel, baseOffset, bytes, collector), inFile);
  else collector.runs.push(...chainRuns(file, shown, marks));
  if (shown.isDamaged) {
    // Without a base offset or a preceding record, any offset may come first.
    const afterLast = state.lastOffset === null ? 0n : state.lastOffset + 1n;
    const expectedOffset = baseOffset === null ? afterLast : state.nextOffset;
    for (const frame of findFramesAfterCorruption(view, bytes, expectedOffset, kernel)) {
      if (typeof frame === 'number') yield inFile(frame);
      else collector.add(frame, false);
    }
  }
  const unreadablePosition = records < stored.state.records ? inFile(bytes) : null;
  return {
    stored,
    view,
    shown,
    runs: collector.runs,
    unreadablePosition,
    filled: filled.ranges,
  };
}

/**
 * Returns one run for each readable stretch of a valid prefix.
 *
 * @param marks count the records from the start of the file.
 */
function chainRuns(
  file: number,
  { state, holes, validBytes }: LogFileReading,
  marks: readonly Mark[],
): Run[] {
  const runs: Run[] = [];
  let start = { offset: state.baseOffset, position: 0, record: 0 };
  const endStretch = (endOffset: bigint, endPosition: number): number => {
    const { offset: firstOffset, position, record } = start;
    const records = Number(endOffset - firstOffset);
    if (records === 0) return record;

    const ownMarks = marks
      .filter((mark) => position < mark.position && mark.position <= endPosition)
      .map((mark) => ({ ...mark, record: mark.record - record }));
    const bytes = endPosition - position;
    runs.push({ file, chain: true, firstOffset, records, position, bytes, marks: ownMarks });
    return record + records;
  };

  for (const { from, count, position, resume } of holes)
    start = { offset: from + count, position: resume, record: endStretch(from, position) };
  endStretch(state.nextOffset, validBytes);
  return runs;
}

/** An append during the walk looks like corruption, and the search for frames would read the blank tail several times. */
function* beforeAppend(
  source: ByteSource,
  walked: LogFileReading,
  baseOffset: bigint,
): Interruptible<LogFileReading> {
  const { format, state, validBytes, isDamaged } = walked;
  const prefix = { format: format.name, baseOffset, records: state.records, validBytes };
  const hasGrown = isDamaged && (yield* hasNextFrame(source, prefix));
  return hasGrown ? { ...walked, halt: 'blank', isDamaged: false } : walked;
}

/** Collects a valid prefix that has out-of-sequence frames, using each frame's stored offset. */
function* collectMisplaced(
  source: ByteSource,
  kernel: FrameKernel,
  baseOffset: bigint | null,
  validBytes: number,
  collector: RunCollector,
): Interruptible<void> {
  let place = baseOffset;
  for (const frame of findFrames(source, 0, kernel)) {
    if (typeof frame === 'number') {
      yield frame;
      continue;
    }
    if (frame.position >= validBytes) return;
    collector.add(frame, place === null || place === frame.offset);
    if (place !== null) place++;
  }
}

/** Reads the first frame's offset field without validating the frame. */
function firstStoredOffset(source: ByteSource): bigint {
  if (source.size < MIN_FRAME_BYTES) return 0n;
  return Buffer.from(readBytes(source, FRAME_HEADER_BYTES, 8)).readBigUInt64BE();
}
