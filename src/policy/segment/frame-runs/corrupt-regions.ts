/*
 * Counts the records in a corrupt tail by following the lengths of its frames.
 * assess/uncovered-tails.ts has the overview.
 */
import { FORMATS, formatOf } from '../../../format/frame-format.js';
import { DamagedRecords } from '../../../format/frame/damaged-record.js';
import { frameChecksumMatches, readFrameHead } from '../../../format/frame/frame-header.js';
import { MIN_FRAME_BYTES } from '../../../format/frame/frame.js';
import { isUnfinished, mayBeRecord } from '../../../format/frame/rotted-record.js';
import { writtenEnd } from '../../../format/scan/written-end.js';
import type { CorruptTail, TailFrames } from '../model/evidence.js';
import { followBatches } from '../../../format/healing/corrupt-batches.js';
import { healBatch } from '../../../format/healing/heal-batch.js';
import { healFrame } from '../../../format/healing/heal-bits.js';
import { prefixSource, type ByteSource } from '../../../format/scan/byte-source.js';
import { endOf, type FileOutline } from '../model/outline.js';
import type { Run } from './catalogue.js';
import type { KnownSource } from './run-cursor.js';

/** A byte position in a stored file, and the offset of the frame that is expected there. */
export interface FrameBoundary {
  readonly source: ByteSource;
  readonly position: number;
  readonly offset: bigint;
}

type File = Pick<FileOutline, 'format' | 'baseOffset'>;

/**
 * Returns the boundary after a run, or at the start of the file. Returns `null` for a record file.
 * A file of unknown format and without a run is treated as a batch file whose first header is corrupt.
 */
export function batchBoundaryAfter(
  run: Run | undefined,
  { format, baseOffset }: File,
  bytes: KnownSource,
): FrameBoundary | null {
  const offset = run ? endOf(run) : baseOffset;
  if (offset === null || format === 'record') return null;

  // Only a file that is known to have batches has a view. The runs of any other file are record frames.
  const view = bytes.batches?.();
  if (!view) return run ? null : { source: bytes, position: 0, offset };

  const position = run ? view.storedPosition(run.position + run.bytes) : 0;
  // The file may be closed and reopened between reads.
  const readInto: ByteSource['readInto'] = (target, at) =>
    (bytes.batches?.() ?? view).stored.readInto(target, at);
  return { source: { size: view.stored.size, readInto }, position, offset };
}

/**
 * Follows the corrupt frames after a file's last run, for as long as their lengths can be trusted. A last record
 * counts even if its length is destroyed, provided that the sum of its field lengths ends where the data does.
 * The result's own `end` is the `declaredEndOffset` of a batch file.
 *
 * @param rejected the file's rejected runs. In a batch file, they and the frames after them are not part of the log.
 */
export function measureTail(
  runs: readonly Run[],
  file: File,
  bytes: KnownSource,
  rejected: readonly Run[] = [],
): Pick<CorruptTail, 'end' | 'frames'> {
  const lastRun = runs.at(-1);
  const boundary = file.format === 'batch' ? batchBoundaryAfter(lastRun, file, bytes) : null;
  if (boundary) {
    const { declaredEndOffset, frames } = followCorruptBatches(boundary, rejected);
    return { end: declaredEndOffset, frames };
  }

  const offset = lastRun ? endOf(lastRun) : file.baseOffset;
  // Without an intact record, only the name of the file can give the offsets of its frames.
  if (offset === null) return {};
  const position = lastRun ? lastRun.position + lastRun.bytes : 0;
  return { frames: followCorruptRecords({ source: bytes, position, offset }) };
}

/** Follows the corrupt frames from a boundary of a stored file in either format. */
export function framesFrom(start: FrameBoundary): TailFrames {
  if (formatOf(start.source).name === 'batch') return followCorruptBatches(start, []).frames;
  return followCorruptRecords(start);
}

/** Whether a repair can correct one flipped bit in the frame at a boundary of a stored file in either format. */
export function isHealable({ source, position, offset }: FrameBoundary): boolean {
  if (formatOf(source).name === 'batch') return Boolean(healBatch(source, position, offset)?.flip);
  return healFrame(source, { position, end: source.size, offset, records: null }).kind === 'healed';
}

interface CorruptBatches {
  /** The end that the headers declare, including that of a torn last batch. Absent without a readable header. */
  readonly declaredEndOffset: bigint | undefined;
  /** Only the batches that were written completely. */
  readonly frames: TailFrames;
}

function followCorruptBatches(start: FrameBoundary, rejected: readonly Run[]): CorruptBatches {
  const { source } = start;
  const writtenEndPosition = writtenEnd(source, start.position);
  let { position, offset } = start;
  let declaredEndOffset: bigint | undefined;

  for (const batch of followBatches(source, start.position, start.offset)) {
    if (rejected.some(({ firstOffset }) => firstOffset === batch.offset)) break;
    declaredEndOffset = batch.offset + BigInt(batch.records);

    // A batch that ends with many zeros looks torn. If it can be reconstructed, it was complete.
    const mayBeTorn = !batch.healed && position + batch.bytes > writtenEndPosition;
    if (mayBeTorn && FORMATS.batch.isUnfinished(source, position)) break;
    position += batch.bytes;
    offset = declaredEndOffset;
  }

  const isRestExplained =
    position >= writtenEndPosition || FORMATS.batch.isUnfinished(source, position);
  const unidentifiedBytes = isRestExplained ? 0 : unidentifiedBytesFrom(source, position);
  return { declaredEndOffset, frames: { end: offset, position, unidentifiedBytes } };
}

function followCorruptRecords(start: FrameBoundary): TailFrames {
  const { source } = start;
  const writtenEndPosition = writtenEnd(source, start.position);
  const damaged = new DamagedRecords(source);
  let { position, offset } = start;

  while (position < writtenEndPosition) {
    // An intact frame that is in no run comes from a misdirected write, so it is no record of this log.
    const isMisdirected = isIntactFrame(source, position);
    const nextPosition = isMisdirected ? null : damaged.endOf(position);

    // The record's length can be trusted, and more data follows. This case is first because the others search the
    // blank space, which is too slow to repeat for every record.
    if (nextPosition !== null && nextPosition < writtenEndPosition) {
      position = nextPosition;
      offset++;
      continue;
    }

    // A torn write was never acknowledged, so it counts neither as a record nor as unidentified bytes.
    if (isUnfinished(source, position)) break;

    // The data ends with one more record. Its length can be trusted, or the data ends where either its header or the
    // sum of its field lengths says.
    const isLastRecord = nextPosition !== null || (!isMisdirected && mayBeRecord(source, position));
    if (isLastRecord)
      return { end: offset + 1n, position: writtenEndPosition, unidentifiedBytes: 0 };

    // No length leads any further. The rest is garbage, or any number of destroyed records.
    return { end: offset, position, unidentifiedBytes: unidentifiedBytesFrom(source, position) };
  }
  return { end: offset, position, unidentifiedBytes: 0 };
}

function isIntactFrame(file: ByteSource, position: number): boolean {
  const head = readFrameHead(file, position);
  return head !== null && frameChecksumMatches(file, head);
}

/** Counts the bytes from `position` to the last non-zero byte. Returns 0 if they are too few for a record. */
function unidentifiedBytesFrom(file: ByteSource, position: number): number {
  const endPosition = writtenEnd(file, position);

  // From its first to its last non-zero byte, the data must be as long as the smallest frame. Example: one bit
  // that has flipped far into the blank space is no record.
  const front = prefixSource(file, Math.max(position, endPosition - MIN_FRAME_BYTES + 1));
  const spansOneFrame = writtenEnd(front, position) > position;
  return spansOneFrame ? endPosition - position : 0;
}
