/*
 * A log file contains either record frames (one record each) or batch frames. `formatOf` detects
 * which and returns a `FrameFormat`, through which callers scan, search and write either kind. Code
 * that needs individual records reads a view that presents batches as record frames.
 */
import type { Interruptible } from '../basics/interruptible.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_MAGIC,
  lengthsAgree,
  readBatchHead,
  startsWithBatchMagic,
  type Codec,
} from './batch/batch-head.js';
import { findBatches } from './batch/find-batches.js';
import { PLAIN, packBatches } from './batch/pack.js';
import { MAX_RECORDS_PER_BYTE } from './batch/placed-batches.js';
import { RecordView } from './batch/record-view.js';
import { walkBatches } from './batch/walk-batches.js';
import { startsWithMagic } from './frame/frame-header.js';
import { MIN_FRAME_BYTES } from './frame/frame.js';
import { isUnfinished, mayBeRecord } from './frame/rotted-record.js';
import { healBatch } from './healing/heal-batch.js';
import type { FrameKernel } from './kernel/frame-kernel.js';
import { prefixSource, readBytes, readInChunks, type ByteSource } from './scan/byte-source.js';
import {
  currentDeclaredSize,
  FORMAT_NAMES,
  isProvenFrame,
  provenFormat,
  type FormatName,
} from './scan/frame-extents.js';
import { findFramesAfterCorruption } from './scan/frames-after-corruption.js';
import type { Halt } from './scan/halt.js';
import { findFrames, sumFrames, type FoundFrame } from './scan/find-frames.js';
import { legacyDeclaredSize, readTailShape, type DeclaredSizeRule } from './scan/tail.js';
import { TolerantSource } from './scan/tolerant-source.js';
import { runToEnd, walkSteps, type WalkOptions, type WalkResult } from './scan/walk.js';
import { writtenEnd } from './scan/written-end.js';
import type { RulesChoice } from './server-rules.js';

export type { FormatName };

/** A log file encoding. */
export interface FrameFormat {
  readonly name: FormatName;
  /** Scans consecutive frames and stops at the first invalid frame. */
  readonly walk: (
    source: ByteSource,
    kernel: FrameKernel,
    options: WalkOptions,
  ) => Interruptible<WalkResult<Halt | 'limit'>>;
  readonly claim: DeclaredSizeRule;
  /**
   * Whether the server compares the file size with the sealed size. Otherwise it compares the
   * logical size of the frames, provided that the file is intact.
   */
  readonly countsBySize: boolean;
  /** Lower bound on the stored size of a record (an estimate for batches). */
  readonly leastRecordBytes: number;
  /** Finds every intact frame at or after `from`. */
  readonly find: (
    source: ByteSource,
    from: number,
    kernel?: FrameKernel,
  ) => Generator<FoundFrame | number, void>;
  /** Finds intact frames after corruption, excluding frames embedded in record values. */
  readonly findAfterCorruption: typeof findFramesAfterCorruption;
  /** Whether an apparently torn tail may be a fully written frame that was corrupted later. */
  readonly mayBeRecord: (source: ByteSource, validBytes: number) => boolean;
  /** Whether the tail is a partially written frame. */
  readonly isUnfinished: (source: ByteSource, validBytes: number) => boolean;
  /** Presents the file's records as record frames. */
  readonly view: (source: ByteSource, baseOffset: bigint | null) => ByteSource;
  /** Encodes record frames in this format. `codec` applies to batches. Default: `none`. */
  readonly pack: (frames: Iterable<Uint8Array>, codec?: Codec) => Iterable<Uint8Array>;
}

const recordFrames: FrameFormat = {
  name: 'record',
  walk: walkSteps,
  claim: legacyDeclaredSize,
  countsBySize: true,
  leastRecordBytes: MIN_FRAME_BYTES,
  find: findFrames,
  findAfterCorruption: findFramesAfterCorruption,
  mayBeRecord,
  isUnfinished,
  view: (source) => source,
  pack: (frames) => frames,
};

const batchFrames: FrameFormat = {
  name: 'batch',
  walk: walkBatches,
  claim: currentDeclaredSize,
  leastRecordBytes: 1 / MAX_RECORDS_PER_BYTE,
  countsBySize: false,
  find: findBatches,
  findAfterCorruption: (source, from) => findBatches(source, from + 1),
  mayBeRecord: mayBeBatch,
  isUnfinished: (source, validBytes) =>
    readTailShape(source, validBytes, currentDeclaredSize).zerosStartInsideFrame &&
    !mayBeBatch(source, validBytes),
  view: (source, baseOffset) => new RecordView(source, baseOffset),
  pack: (frames, codec = 'none') => packBatches(frames, { ...PLAIN, codec }),
};

export const FORMATS: Readonly<Record<FormatName, FrameFormat>> = {
  record: recordFrames,
  batch: batchFrames,
};

/** A final entry without headers ends in four zeros, and its timestamp may contribute more. */
const MAX_TRAILING_ZEROS = 8;

function mayBeBatch(source: ByteSource, validBytes: number): boolean {
  if (isProvenFrame(source, validBytes, 'batch')) return true;
  const head = readBatchHead(source, validBytes);
  if (head === null) return false;
  if (writtenEnd(source, validBytes) >= validBytes + head.bytes - MAX_TRAILING_ZEROS) return true;
  // The value of its last header can end in more zeros. If the batch can be reconstructed, it was complete.
  return healBatch(source, validBytes, head.offset) !== null;
}

/**
 * How far to search when the first bytes do not identify the format: twice the server's default
 * maximum batch size.
 */
const SEARCHED_BYTES = 32 * 1024 * 1024;

/**
 * Detects a file's format from its first bytes. If they are corrupt, chooses the format that
 * accounts for the most intact bytes.
 */
export function formatOf(source: ByteSource): FrameFormat {
  const front = readFront(source);
  if (startsWithMagic(front)) {
    // One changed byte gives a batch this magic. The two lengths of a batch rarely agree in a record.
    return lengthsAgree(front) && provenFormat(source) === 'batch' ? batchFrames : recordFrames;
  }
  if (lengthsAgree(front)) return batchFrames;
  const proven = FORMAT_NAMES.find((format) => isProvenFrame(source, 0, format));
  if (proven) return FORMATS[proven];

  const part = prefixSource(source, SEARCHED_BYTES);
  const intactBytes = ({ find }: FrameFormat): number =>
    runToEnd(sumFrames(find(part, 0), 0n)).bytes;
  const batchBytes = intactBytes(batchFrames);
  const mayBeBatches = batchBytes > 0 || startsWithBatchMagic(front);
  return mayBeBatches && batchBytes >= intactBytes(recordFrames) ? batchFrames : recordFrames;
}

/**
 * The format in which a node's size probe measures a file. It differs from `formatOf` only if the first frame is
 * damaged. Example: a batch with a zeroed magic counts by its size before 0.30, and as a corrupt batch file since.
 */
export function probedFormat(source: ByteSource, rules: RulesChoice): FrameFormat {
  const front = readFront(source);
  const isPlainRecord = startsWithMagic(front) && !lengthsAgree(front);
  if (isPlainRecord) return recordFrames;
  const isPlainBatch = startsWithBatchMagic(front) && lengthsAgree(front);
  if (isPlainBatch) return batchFrames;

  const named = startsWithBatchMagic(front) ? 'batch' : 'record';
  const proven = provenFormat(source) ?? 'record';
  return FORMATS[proven !== named && rules().provesFormat ? proven : named];
}

function readFront(source: ByteSource): Buffer {
  // A buffer from Node's pool costs much less than a new one, and this runs for every file.
  const front = Buffer.allocUnsafe(Math.min(source.size, BATCH_FRONT_BYTES));
  source.readInto(front, 0);
  return front;
}

/**
 * Presents a file of either format as record frames. A bad sector does not prevent reading records
 * elsewhere in the file.
 */
export function recordsIn(
  source: ByteSource,
  baseOffset: bigint | null,
  format?: FrameFormat,
): ByteSource {
  const tolerant = new TolerantSource(source);
  const view = (format ?? formatOf(tolerant)).view(tolerant, baseOffset);
  return view === tolerant ? source : view;
}

/** Maps a view position to the position of the corresponding frame in the file. */
export function storedPosition(view: ByteSource, position: number): number {
  return view instanceof RecordView ? view.storedPosition(position) : position;
}

/** Maps the position of a frame in the file to the position of its first record in a view. */
export function viewPosition(view: ByteSource, position: number): number {
  return view instanceof RecordView ? view.viewPosition(position) : position;
}

/** Consecutive intact records in a view. */
export interface ViewRange {
  readonly position: number;
  readonly bytes: number;
  readonly firstOffset: bigint;
  readonly records: number;
}

/**
 * Encodes records from a view in `format`. Batches entirely within the range are copied unchanged,
 * including tombstones.
 */
export function storedAs(
  format: FormatName,
  view: ByteSource,
  range: ViewRange,
  codec?: Codec,
): Iterable<Uint8Array> {
  const { position, bytes, firstOffset, records } = range;
  if (format === 'batch' && view instanceof RecordView)
    return view.batches(position, firstOffset, records);
  return FORMATS[format].pack(readInChunks(view, position, position + bytes), codec);
}

/** Whether the file starts with the record magic or the batch magic. */
export function hasMagic(source: ByteSource): boolean {
  const front = readBytes(source, 0, Math.min(source.size, BATCH_MAGIC.length));
  return startsWithMagic(front) || startsWithBatchMagic(front);
}
