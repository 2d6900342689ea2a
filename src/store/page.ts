import type { ByteSource } from '../format/scan/byte-source.js';
import type { SegmentRecord } from '../format/frame/frame.js';
import { findEntry } from '../format/sidecar/index-seek.js';
import { DEFAULT_PAGE_BYTES } from './defaults.js';
import { FrameReader } from './frame-reader.js';

export interface ReadLimits {
  /** Maximum records per page, at least 1. Default: no limit. */
  readonly maxRecords?: number;
  /** Maximum frame bytes per page, at least 1. The first record may exceed it. Default 1 MiB. */
  readonly maxBytes?: number;
}

/**
 * Why a page ended:
 *
 * - `limit`: a read limit was reached; more records may follow
 * - `end`: the end of the readable bytes
 * - `no_frame`: blank space, a write in progress or corruption; verify or recover the file to find
 *   out which
 */
export type PageEnd = 'limit' | 'end' | 'no_frame';

export interface RecordPage {
  readonly records: readonly SegmentRecord[];
  readonly end: PageEnd;
  /** Total size of the records' frames. */
  readonly bytes: number;
}

/**
 * Reads records with offsets of at least `from`, in file order, up to the limits.
 *
 * The index is only a hint. Unless it leads to a valid frame with the stated offset and to
 * consecutive records starting at `from`, the file is read from its start. If offsets ascend, the
 * result is therefore independent of the index. The exception is an entry that points at frames
 * embedded in a record value, which no store writes.
 * @param index entries in sidecar format, or `null` to read from the start.
 * @throws RangeError if a limit is below 1.
 * @throws StorageError if the file or the index cannot be read.
 */
export function readPage(
  source: ByteSource,
  index: ByteSource | null,
  from: bigint,
  limits: ReadLimits = {},
): RecordPage {
  for (const limit of [limits.maxRecords ?? 1, limits.maxBytes ?? 1]) {
    if (!(limit >= 1)) throw new RangeError(`a page limit must be at least 1, found ${limit}`);
  }
  const reader = new FrameReader(source);
  const hint = index && findEntry(index, from);
  if (hint && hint.position > 0n && hint.position < BigInt(source.size)) {
    const position = Number(hint.position);
    if (reader.at(position)?.record.offset === hint.offset) {
      const page = collect(reader, source.size, position, from, limits);
      if (page.end !== 'no_frame' && isRun(page.records, from)) return page;
    }
  }
  return collect(reader, source.size, 0, from, limits);
}

/** Whether there are records, and their offsets count up from `from`. */
function isRun(records: readonly SegmentRecord[], from: bigint): boolean {
  return records.length > 0 && records.every(({ offset }, n) => offset === from + BigInt(n));
}

function collect(
  reader: FrameReader,
  size: number,
  start: number,
  from: bigint,
  limits: ReadLimits,
): RecordPage {
  const { maxRecords = Infinity, maxBytes = DEFAULT_PAGE_BYTES } = limits;
  const records: SegmentRecord[] = [];
  let bytes = 0;
  let position = start;
  while (position < size) {
    const frame = reader.at(position);
    if (!frame) return { records, end: 'no_frame', bytes };
    const { record, frameBytes } = frame;
    position += frameBytes;
    if (record.offset < from) continue;
    if (records.length > 0 && bytes + frameBytes > maxBytes)
      return { records, end: 'limit', bytes };
    records.push(record);
    bytes += frameBytes;
    if (records.length >= maxRecords) return { records, end: 'limit', bytes };
  }
  return { records, end: 'end', bytes };
}
