import type { Steps } from '../../basics/steps.js';
import { readBatchHead, BATCH_MAGIC } from '../batch/batch-head.js';
import { cutBatch } from '../batch/pack.js';
import { readBatch } from '../batch/record-view.js';
import { formatOf, type FrameFormat } from '../frame-format.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import type { ScanState } from '../kernel/scan-state.js';
import { FileContent } from '../sidecar/file-manifest.js';
import { memorySource, type ByteSource } from './byte-source.js';
import type { Halt } from './halt.js';
import { sumFrames, type Beyond, type FoundFrame } from './resync.js';
import { classifyTail, readTailShape, type TailClass, type TailShape } from './tail.js';
import type { WalkOptions, WalkResult } from './walk.js';

export interface ReadLogFileOptions extends Omit<WalkOptions, 'recordLimit' | 'state'> {
  /** The recorded end of its segment; `null` or absent if there is none. */
  readonly endOffset?: bigint | null;
  /** Default: the one that the file tells, by the rules of older nodes. */
  readonly format?: FrameFormat;
}

/** What a log file holds, as far as its frames follow each other, and what stands behind them. Sizes in bytes. */
export interface LogFileReading {
  readonly format: FrameFormat;
  /** What its records take as record frames: seals and copies are held against this, not against what is stored. */
  readonly logicalBytes: number;
  /** Where the last good frame ended, and why no other one follows. */
  readonly validBytes: number;
  readonly halt: Halt;
  /** How many records it has, and the offsets that they carry. */
  readonly state: ScanState;
  readonly tail: TailShape;
  readonly classification: TailClass;
  /** Those of its records that lie below the recorded end; all of them where there is none. */
  readonly belowEnd: RecordsBelowEnd;
}

export interface RecordsBelowEnd {
  readonly records: number;
  readonly logicalBytes: number;
  /** Of the frames that hold nothing else. */
  readonly bytes: number;
  /** Where the end lies inside a batch: the batch of its records below it, which follows those bytes. */
  readonly lastBatch: Uint8Array | null;
  /** Their index; `null` unless one was asked for. */
  readonly index: Uint8Array | null;
  /** The manifest of a file that holds them and nothing else; `null` unless the content was asked for. */
  readonly manifest: Uint8Array | null;
}

/**
 * Reads a log file once, from its first frame to where its good frames end, and classifies the rest: the one reader, on
 * which every verdict rests. Yields the position reached, now and then.
 *
 * @throws StorageError if the source cannot be read: that is a storage failure, never damage.
 */
export function* readLogFile(
  source: ByteSource,
  kernel: FrameKernel,
  { endOffset = null, format = formatOf(source), ...options }: ReadLogFileOptions,
): Steps<LogFileReading> {
  const { baseOffset } = options;
  const recordLimit = endOffset === null ? Infinity : recordsUpTo(endOffset, baseOffset);
  const front = yield* format.walk(source, kernel, { ...options, recordLimit });
  const { state } = front;
  const belowEnd = belowEndOf(source, front, recordLimit, options);
  const { halt, validBytes } =
    front.halt === 'limit'
      ? yield* format.walk(source, kernel, { ...options, from: front.validBytes, state })
      : front;
  if (halt === 'limit') throw new RangeError('a walk without a limit ended at one');
  const tail = readTailShape(source, validBytes, format.claim);
  const logicalBytes = logicalBytesOf(state, validBytes);
  return {
    format,
    logicalBytes,
    validBytes,
    halt,
    state,
    tail,
    classification: classifyTail(halt, tail),
    belowEnd,
  };
}

/** Sums up the whole frames behind the good ones. Yields the position reached. */
export function beyondOf(
  source: ByteSource,
  kernel: FrameKernel,
  { format, validBytes, state }: LogFileReading,
  onFrame?: (frame: FoundFrame) => void,
): Steps<Beyond> {
  return sumFrames(format.find(source, validBytes + 1, kernel), state.nextOffset, onFrame);
}

function logicalBytesOf({ batches, batchedBytes }: ScanState, validBytes: number): number {
  return batches > 0 ? batchedBytes : validBytes;
}

function belowEndOf(
  source: ByteSource,
  { halt, state, validBytes: bytes }: WalkResult<Halt | 'limit'>,
  recordLimit: number,
  { sidecar, content }: Pick<WalkOptions, 'sidecar' | 'content'>,
): RecordsBelowEnd {
  const wholeFrames = {
    records: state.records,
    logicalBytes: logicalBytesOf(state, bytes),
    bytes,
    lastBatch: null,
    index: sidecar?.bytes() ?? null,
    manifest: content?.manifest(bytes) ?? null,
  };
  const isInside = halt === 'limit' && state.records < recordLimit;
  const batch = isInside ? readBatch(source, bytes, state.nextOffset) : null;
  const lastBatch = batch && cutBatch(batch.entries, batch.head, 0, recordLimit - state.records);
  const head = lastBatch && readBatchHead(memorySource(lastBatch), 0);
  if (!head) return wholeFrames;
  // The walk offers the whole batch next, with the same offset and position.
  sidecar?.offer(lastBatch, bytes, BATCH_MAGIC.length);
  const contentBelow = content && Object.assign(new FileContent(), content);
  contentBelow?.addBatch(head);
  return {
    records: recordLimit,
    logicalBytes: wholeFrames.logicalBytes + head.logicalBytes,
    bytes,
    lastBatch,
    index: sidecar?.bytes() ?? null,
    manifest: contentBelow?.manifest(bytes + head.bytes) ?? null,
  };
}

/** How many records a file has room for below an offset. */
function recordsUpTo(endOffset: bigint, baseOffset: bigint): number {
  return endOffset > baseOffset ? Number(endOffset - baseOffset) : 0;
}
