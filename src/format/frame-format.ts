import type { Steps } from '../basics/steps.js';
import {
  BATCH_FRONT_BYTES,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  claimedBytes,
  lengthsAgree,
  readBatchHead,
  startsWithBatchMagic,
} from './batch/batch-head.js';
import { findBatches } from './batch/find-batches.js';
import { packBatches } from './batch/pack.js';
import { RECORDS_A_BYTE } from './batch/placed-batches.js';
import { RecordView } from './batch/record-view.js';
import { walkBatches } from './batch/walk-batches.js';
import { startsWithMagic } from './frame/frame-header.js';
import { FRAME_HEADER_BYTES, MIN_FRAME_BYTES } from './frame/frame.js';
import { isUnfinished, mayBeRecord } from './frame/rotted-record.js';
import type { FrameKernel } from './kernel/frame-kernel.js';
import { frontOf, readBytes, readPieces, type ByteSource } from './scan/byte-source.js';
import { framesBehind } from './scan/frames-behind.js';
import type { Halt } from './scan/halt.js';
import { findFrames, sumFrames, type FoundFrame } from './scan/resync.js';
import { olderClaim, readTailShape, type Claim } from './scan/tail.js';
import { TolerantSource } from './scan/tolerant-source.js';
import { runToEnd, walkSteps, type WalkOptions, type WalkResult } from './scan/walk.js';
import { writtenEnd } from './scan/written-end.js';

export type FormatName = 'record' | 'batch';

/** Whose rules judge a file of records: those of nodes before 0.26, or since. */
export type Rules = 'older' | 'newer';

/** The bytes of a kind of log file, and the rules by which nodes judge them. */
export interface FrameFormat {
  readonly name: FormatName;
  /** Reads frames one after another until the first answer that is none. */
  readonly walk: (
    source: ByteSource,
    kernel: FrameKernel,
    options: WalkOptions,
  ) => Steps<WalkResult<Halt | 'limit'>>;
  readonly claim: Claim;
  /** A node holds such a file against a seal by its size; else by the logical bytes of its frames, if nothing in it is damaged. */
  readonly countsBySize: boolean;
  /** What a record takes in a file at the least, as far as that can be said. */
  readonly leastRecordBytes: number;
  /** Every whole frame from a position on. */
  readonly find: (
    source: ByteSource,
    from: number,
    kernel?: FrameKernel,
  ) => Generator<FoundFrame | number, void>;
  /** Those behind a damage that stand where a frame may, and not in a value. */
  readonly findBehind: typeof framesBehind;
  /** Whether a torn tail may be a frame that was written whole, and rotted since. */
  readonly mayBeRecord: (source: ByteSource, validBytes: number) => boolean;
  /** Whether a tail begins a frame, and gives out before that ends. */
  readonly isUnfinished: (source: ByteSource, validBytes: number) => boolean;
  /** The file's records as record frames. */
  readonly view: (source: ByteSource, baseOffset: bigint | null) => ByteSource;
  /** Record frames as a file of this format stores them. */
  readonly pack: (frames: Iterable<Uint8Array>) => Iterable<Uint8Array>;
}

/** As nodes since 0.26 read it, by the magic that is there. */
const newerClaim: Claim = (window, writtenBytes) => {
  if (writtenBytes === 1 && window[0] === BATCH_MAGIC[0]) return BATCH_MAGIC.length;
  if (startsWithMagic(window))
    return writtenBytes < FRAME_HEADER_BYTES
      ? FRAME_HEADER_BYTES
      : olderClaim(window, writtenBytes);
  if (!startsWithBatchMagic(window)) return 0;
  if (writtenBytes < BATCH_HEADER_BYTES) return BATCH_HEADER_BYTES;
  const bytes = claimedBytes(window.subarray(0, writtenBytes));
  return typeof bytes === 'number' ? bytes : 0;
};

const olderRecordFrames: FrameFormat = {
  name: 'record',
  walk: walkSteps,
  claim: olderClaim,
  countsBySize: true,
  leastRecordBytes: MIN_FRAME_BYTES,
  find: findFrames,
  findBehind: framesBehind,
  mayBeRecord,
  isUnfinished,
  view: (source) => source,
  pack: (frames) => frames,
};

const recordFrames: FrameFormat = {
  ...olderRecordFrames,
  walk: (source, kernel, options) =>
    walkSteps(source, kernel, { ...options, parse: false, placed: true }),
  claim: newerClaim,
};

const batchFrames: FrameFormat = {
  name: 'batch',
  walk: walkBatches,
  claim: newerClaim,
  leastRecordBytes: 1 / RECORDS_A_BYTE,
  countsBySize: false,
  find: findBatches,
  findBehind: (source, from) => findBatches(source, from + 1),
  mayBeRecord: mayBeBatch,
  isUnfinished: (source, validBytes) =>
    readTailShape(source, validBytes, newerClaim).zerosStartInsideFrame &&
    !mayBeBatch(source, validBytes),
  view: (source, baseOffset) => new RecordView(source, baseOffset),
  pack: (frames) => packBatches(frames),
};

/** For writing, in which the rules of all releases agree. */
export const FORMATS: Readonly<Record<FormatName, FrameFormat>> = {
  record: olderRecordFrames,
  batch: batchFrames,
};

/** A last entry without headers ends in four zeros, and its timestamp may end in some. */
const ZEROS_OF_A_BATCH = 8;

function mayBeBatch(source: ByteSource, validBytes: number): boolean {
  const head = readBatchHead(source, validBytes);
  return (
    head !== null && writtenEnd(source, validBytes) >= validBytes + head.bytes - ZEROS_OF_A_BATCH
  );
}

/** Of a file whose first bytes tell no format, so many are searched: twice the largest batch that nodes accept by default. */
const SEARCHED_BYTES = 32 * 1024 * 1024;

/** The format of a file by its first bytes; where those are damaged, that of most of what is whole behind them. */
export function formatOf(source: ByteSource, rules: Rules = 'older'): FrameFormat {
  const records = rules === 'older' ? olderRecordFrames : recordFrames;
  const front = readBytes(source, 0, Math.min(source.size, BATCH_FRONT_BYTES));
  if (startsWithMagic(front)) return records;
  if (lengthsAgree(front)) return batchFrames;
  const part = frontOf(source, SEARCHED_BYTES);
  const wholeBytes = ({ find }: FrameFormat): number =>
    runToEnd(sumFrames(find(part, 0), 0n)).bytes;
  const batchBytes = wholeBytes(batchFrames);
  const mayBeBatches = batchBytes > 0 || startsWithBatchMagic(front);
  return mayBeBatches && batchBytes >= wholeBytes(records) ? batchFrames : records;
}

/** The records of a file of either format, as record frames. Bad blocks elsewhere in the file keep none from being read. */
export function recordsIn(
  source: ByteSource,
  baseOffset: bigint | null,
  format?: FrameFormat,
): ByteSource {
  const tolerant = new TolerantSource(source);
  const view = (format ?? formatOf(tolerant)).view(tolerant, baseOffset);
  return view === tolerant ? source : view;
}

/** Where in its file the frame starts that a view shows at a position. */
export function storedPosition(view: ByteSource, position: number): number {
  return view instanceof RecordView ? view.storedPosition(position) : position;
}

/** Whole records that follow each other in a view. */
export interface ShownRecords {
  readonly position: number;
  readonly bytes: number;
  readonly firstOffset: bigint;
  readonly records: number;
}

/** Records of a view as a file of a format stores them. Batches stay as they are, tombstones too, where their bounds fit. */
export function storedAs(
  format: FormatName,
  view: ByteSource,
  stretch: ShownRecords,
): Iterable<Uint8Array> {
  const { position, bytes, firstOffset, records } = stretch;
  if (format === 'batch' && view instanceof RecordView)
    return view.batches(position, firstOffset, records);
  return FORMATS[format].pack(readPieces(view, position, position + bytes));
}

/** Whether a file's first bytes tell its format. */
export function hasMagic(source: ByteSource): boolean {
  const front = readBytes(source, 0, Math.min(source.size, BATCH_MAGIC.length));
  return startsWithMagic(front) || startsWithBatchMagic(front);
}
