import { smaller } from '../../basics/bigints.js';
import type { Interruptible } from '../../basics/interruptible.js';
import { readBatchHead, BATCH_MAGIC } from '../batch/batch-head.js';
import { sliceBatch } from '../batch/pack.js';
import { readBatch } from '../batch/record-view.js';
import { formatOf, type FrameFormat } from '../frame-format.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import type { ScanState } from '../kernel/scan-state.js';
import type { ServerRules } from '../server-rules.js';
import { FileContent } from '../sidecar/file-content.js';
import type { FileSummary } from '../sidecar/file-manifest.js';
import { bytesInHoles, NO_HOLES, type CrossedHole, type DeclaredHole } from '../sidecar/holes.js';
import { memorySource, type ByteSource } from './byte-source.js';
import type { Halt } from './halt.js';
import { sumFrames, type Beyond, type FoundFrame } from './find-frames.js';
import { isDamagedEnd } from './tail.js';
import { walkAcrossHoles, type WalkAcrossHoles } from './walk-across-holes.js';
import type { WalkOptions } from './walk.js';

export interface ReadLogFileOptions extends Omit<WalkOptions, 'recordLimit' | 'state'> {
  /** The segment's sealed end offset, if it has one. */
  readonly endOffset?: bigint | null;
  /** Default: detected from the file. */
  readonly format?: FrameFormat;
  /** The holes to read across, in ascending order. Default: none. */
  readonly holes?: readonly DeclaredHole[];
}

/** The result of scanning a log file: its valid prefix, and why that ends. Sizes are in bytes. */
export interface LogFileReading {
  readonly format: FrameFormat;
  readonly fileBytes: number;
  /**
   * Size of the records as record frames. Seals and replicas are compared by this, not file size.
   */
  readonly logicalBytes: number;
  /** End of the last valid frame or hole. `halt` says why the scan stopped there. */
  readonly validBytes: number;
  readonly halt: Halt;
  /** Record count and offsets. `nextOffset` also counts the offsets of `holes`. */
  readonly state: ScanState;
  /** The holes before `validBytes`. */
  readonly holes: readonly CrossedHole[];
  /** The rest of the file is neither empty nor blank. `judgeTail` classifies that tail as torn or rot. */
  readonly isDamaged: boolean;
  /** The records below the sealed end offset, or all records if there is no seal. */
  readonly belowEnd: RecordsBelowEnd;
}

interface RecordsBelowEnd {
  readonly records: number;
  readonly logicalBytes: number;
  /** The end of the frames that are entirely below the end offset. */
  readonly bytes: number;
  /** If the end offset splits a batch, the shortened batch to write after `bytes`. */
  readonly lastBatch: Uint8Array | null;
  /** Index of these records; `null` unless the `sidecar` option was given. */
  readonly index: Uint8Array | null;
  /** The totals of exactly these records; `null` if there are none, or without the `content` option. */
  readonly summary: FileSummary | null;
}

/**
 * Scans a log file's valid frames in one pass. Every integrity verdict is based on this reader.
 * Yields the current position periodically.
 * @throws StorageError if a read fails. Read errors are never reported as corruption.
 */
export function* readLogFile(
  source: ByteSource,
  kernel: FrameKernel,
  { endOffset = null, format = formatOf(source), holes = NO_HOLES, ...options }: ReadLogFileOptions,
): Interruptible<LogFileReading> {
  const { baseOffset } = options;
  const recordLimit = endOffset === null ? Infinity : recordsUpTo(endOffset, baseOffset, holes);
  const front = yield* walkAcrossHoles(format, source, kernel, { ...options, recordLimit }, holes);
  const { state } = front;
  const belowEnd = belowEndOf(source, front, recordLimit, options);

  let { halt, validBytes, holes: crossed } = front;
  if (halt === 'limit') {
    const resumed = { ...options, from: validBytes, state };
    const rest = yield* walkAcrossHoles(
      format,
      source,
      kernel,
      resumed,
      holes.slice(crossed.length),
    );
    ({ halt, validBytes } = rest);
    crossed = [...crossed, ...rest.holes];
  }
  if (halt === 'limit') throw new RangeError('an unlimited scan stopped at a record limit');
  const logicalBytes = logicalBytesOf(state, validBytes, crossed);
  return {
    format,
    fileBytes: source.size,
    logicalBytes,
    validBytes,
    halt,
    state,
    holes: crossed,
    isDamaged: isDamagedEnd({ halt, validBytes }, source.size),
    belowEnd,
  };
}

/** The options with which a scan accepts the same frames as the recovery of a release. */
export function scanChecks({
  checksOffsets,
}: Pick<ServerRules, 'checksOffsets'>): Pick<WalkOptions, 'parse' | 'placed'> {
  return { parse: !checksOffsets, placed: checksOffsets };
}

/** Whether `scanChecks` matters to a file: it has a record that does not parse, or one with an unexpected offset. */
export function dependsOnChecks({ halt, state }: Pick<LogFileReading, 'halt' | 'state'>): boolean {
  return state.batches === 0 && (halt === 'bad_payload' || state.outOfSequence > 0);
}

/** Summarizes the intact frames after the corruption. Yields the current position. */
export function summarizeAfterCorruption(
  source: ByteSource,
  kernel: FrameKernel,
  { format, validBytes, state }: LogFileReading,
  onFrame?: (frame: FoundFrame) => void,
): Interruptible<Beyond> {
  return sumFrames(format.find(source, validBytes + 1, kernel), state.nextOffset, onFrame);
}

function logicalBytesOf(
  { batches, batchedBytes }: ScanState,
  validBytes: number,
  holes: readonly CrossedHole[],
): number {
  return batches > 0 ? batchedBytes : validBytes - bytesInHoles(holes);
}

function belowEndOf(
  source: ByteSource,
  { halt, state, validBytes: bytes, holes }: WalkAcrossHoles,
  recordLimit: number,
  { sidecar, content }: Pick<WalkOptions, 'sidecar' | 'content'>,
): RecordsBelowEnd {
  const completeFrames = {
    records: state.records,
    logicalBytes: logicalBytesOf(state, bytes, holes),
    bytes,
    lastBatch: null,
    index: sidecar?.bytes() ?? null,
    summary: content?.summary(bytes) ?? null,
  };
  const isInside = halt === 'limit' && state.records < recordLimit;
  const batch = isInside ? readBatch(source, bytes, state.nextOffset) : null;
  const lastBatch = batch && sliceBatch(batch.entries, batch.head, 0, recordLimit - state.records);
  const head = lastBatch && readBatchHead(memorySource(lastBatch), 0);
  if (!head) return completeFrames;
  // Safe to add: the resumed scan offers the original batch with the same offset and position.
  sidecar?.offer(lastBatch, bytes, BATCH_MAGIC.length);
  const contentBelow = content && Object.assign(new FileContent(), content);
  contentBelow?.addBatch(head);
  const summary = contentBelow?.summary(bytes + head.bytes);
  return {
    records: recordLimit,
    logicalBytes: completeFrames.logicalBytes + head.logicalBytes,
    bytes,
    lastBatch,
    index: sidecar?.bytes() ?? null,
    // The stamps of the shortened batch were not counted.
    summary: summary ? { ...summary, expiry: null } : null,
  };
}

/** Number of offsets in `[baseOffset, endOffset)` that are in no hole. */
function recordsUpTo(
  endOffset: bigint,
  baseOffset: bigint,
  holes: readonly DeclaredHole[],
): number {
  let records = endOffset - baseOffset;
  for (const { from, count } of holes) {
    if (from < endOffset) records -= smaller(count, endOffset - from);
  }
  return records > 0n ? Number(records) : 0;
}
