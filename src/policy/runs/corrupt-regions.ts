import { FORMATS, formatOf } from '../../format/frame-format.js';
import { DamagedRecords } from '../../format/frame/damaged-record.js';
import { frameChecksumMatches, readFrameHead } from '../../format/frame/frame-header.js';
import { MIN_FRAME_BYTES } from '../../format/frame/frame.js';
import { isUnfinished, mayBeRecord } from '../../format/frame/rotted-record.js';
import { writtenEnd } from '../../format/scan/written-end.js';
import type { CorruptTail, TailFrames } from '../model/evidence.js';
import { followBatches } from '../../format/healing/corrupt-batches.js';
import { prefixSource, type ByteSource } from '../../format/scan/byte-source.js';
import { endOf, type FileOutline } from '../model/outline.js';
import type { Run } from './catalogue.js';
import type { KnownSource } from './run-cursor.js';

/** A position in a stored file, and the offset of the batch that is expected there. */
export interface BatchBoundary {
  readonly source: ByteSource;
  readonly position: number;
  readonly offset: bigint;
}

type File = Pick<FileOutline, 'format' | 'baseOffset'>;

/**
 * Returns the boundary after a run, or at the start of the file. Returns `null` for a record file.
 * A file of unknown format may be a batch without its header.
 */
export function batchBoundaryAfter(
  run: Run | undefined,
  { format, baseOffset }: File,
  bytes: KnownSource,
): BatchBoundary | null {
  const offset = run ? endOf(run) : baseOffset;
  if (offset === null || format === 'record') return null;
  const view = bytes.batches?.();
  if (!view) return run ? null : { source: bytes, position: 0, offset };
  const position = run ? view.storedPosition(run.position + run.bytes) : 0;
  // The file may be closed and reopened between reads.
  const readInto: ByteSource['readInto'] = (target, at) =>
    (bytes.batches?.() ?? view).stored.readInto(target, at);
  return { source: { size: view.stored.size, readInto }, position, offset };
}

/**
 * Follows the corrupt frames after a file's last run, for as long as their lengths can be trusted.
 *
 * @param rejected the file's rejected runs. They and the frames after them are not part of the log.
 */
export function measureTail(
  runs: readonly Run[],
  file: File,
  bytes: KnownSource,
  rejected: readonly Run[] = [],
): Pick<CorruptTail, 'end' | 'frames'> {
  const run = runs.at(-1);
  const start = file.format === 'batch' ? batchBoundaryAfter(run, file, bytes) : null;
  if (start) return batchesFrom(start, rejected);
  const offset = run ? endOf(run) : file.baseOffset;
  if (offset === null) return {};
  return { frames: recordsFrom(bytes, run ? run.position + run.bytes : 0, offset) };
}

/** Follows the corrupt frames from a boundary of a stored file in either format. */
export function framesFrom(start: BatchBoundary): TailFrames {
  const { source, position, offset } = start;
  return formatOf(source).name === 'batch'
    ? batchesFrom(start, []).frames
    : recordsFrom(source, position, offset);
}

/** `end` includes a torn last batch, whereas `frames` has only those that were written completely. */
function batchesFrom(
  { source, position, offset: first }: BatchBoundary,
  rejected: readonly Run[],
): { end: bigint | undefined; frames: TailFrames } {
  let [end, complete] = [first, first];
  const dataEnd = writtenEnd(source, position);
  const isTorn = (): boolean => FORMATS.batch.isUnfinished(source, position);
  for (const { offset, records, bytes, healed } of followBatches(source, position, first)) {
    if (rejected.some(({ firstOffset }) => firstOffset === offset)) break;
    end = offset + BigInt(records);
    if (!healed && position + bytes > dataEnd && isTorn()) break;
    complete = end;
    position += bytes;
  }
  const unidentifiedBytes =
    position >= dataEnd || isTorn() ? 0 : unidentifiedFrom(source, position);
  return {
    end: end > first ? end : undefined,
    frames: { end: complete, position, unidentifiedBytes },
  };
}

function recordsFrom(file: ByteSource, position: number, end: bigint): TailFrames {
  const dataEnd = writtenEnd(file, position);
  const damaged = new DamagedRecords(file);
  for (; position < dataEnd; end++) {
    const head = readFrameHead(file, position);
    // An intact frame that is in no run comes from a misdirected write.
    const isForeign = head !== null && frameChecksumMatches(file, head);
    const next = isForeign ? null : damaged.endOf(position);
    // The checks below search the blank space, so only the last frame gets them.
    if (next !== null && next < dataEnd) position = next;
    else if (isUnfinished(file, position)) break;
    else if (next !== null || (!isForeign && mayBeRecord(file, position))) position = dataEnd;
    else return { end, position, unidentifiedBytes: unidentifiedFrom(file, position) };
  }
  return { end, position, unidentifiedBytes: 0 };
}

/** Data that spans less than the smallest frame is no record. Example: one bit has flipped in the blank space. */
function unidentifiedFrom(file: ByteSource, position: number): number {
  const end = writtenEnd(file, position);
  const front = prefixSource(file, Math.max(position, end - MIN_FRAME_BYTES + 1));
  return writtenEnd(front, position) > position ? end - position : 0;
}
