import { readBytes, type ByteSource } from '../format/scan/byte-source.js';
import { decodePayload, FRAME_HEADER_BYTES, type SegmentRecord } from '../format/frame/frame.js';
import { findEntry } from '../format/sidecar/index-seek.js';
import { DEFAULT_PAGE_BYTES } from './defaults.js';
import { crc32 } from '../format/frame/crc32.js';
import { classifyFrameStart, readU32, frameChecksumMatches } from '../format/frame/frame-header.js';
import type { DeclaredHole } from '../format/sidecar/holes.js';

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
type PageEnd = 'limit' | 'end' | 'no_frame';

export interface RecordPage {
  readonly records: readonly SegmentRecord[];
  readonly end: PageEnd;
  /** Total size of the records' frames. */
  readonly bytes: number;
  /** The declared holes that this page has skipped. Absent if there are none. */
  readonly holes?: readonly DeclaredHole[];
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

/** A record and the byte position of its frame. */
interface FoundRecord {
  readonly position: number;
  /** Total frame size, including the header. */
  readonly frameBytes: number;
  readonly record: SegmentRecord;
}

const WINDOW_BYTES = 256 * 1024;

/** Decodes a file's records through a read-ahead buffer. */
class FrameReader {
  readonly #source: ByteSource;
  #window: Uint8Array = new Uint8Array(0);
  #windowAt = 0;

  constructor(source: ByteSource) {
    this.#source = source;
  }

  /**
   * Decodes the record at `position`. Its fields do not share memory with the read buffer.
   *
   * @returns `null` if no intact frame starts there.
   * @throws StorageError if the source cannot be read.
   */
  at(position: number): FoundRecord | null {
    const remaining = this.#source.size - position;
    const head = this.#bytes(position, Math.min(FRAME_HEADER_BYTES, remaining));
    if (classifyFrameStart(head, remaining) !== 'frame') return null;
    const length = readU32(head, 2);
    const payload = this.#payload(position, length, readU32(head, 6));
    const record = payload && decodePayload(payload);
    return record && { position, frameBytes: FRAME_HEADER_BYTES + length, record };
  }

  /** Returns the payload if its checksum matches. Verifies large payloads before allocating. */
  #payload(position: number, length: number, checksum: number): Uint8Array | null {
    const payloadAt = position + FRAME_HEADER_BYTES;
    if (length > WINDOW_BYTES) {
      return frameChecksumMatches(this.#source, { position, end: payloadAt + length, checksum })
        ? readBytes(this.#source, payloadAt, length)
        : null;
    }
    const payload = this.#bytes(payloadAt, length);
    return crc32(payload) === checksum ? payload.slice() : null;
  }

  /** The range must be within the source and no longer than `WINDOW_BYTES`. */
  #bytes(position: number, length: number): Uint8Array {
    const from = position - this.#windowAt;
    if (from < 0 || from + length > this.#window.length) {
      const windowBytes = Math.min(WINDOW_BYTES, this.#source.size - position);
      this.#window = readBytes(this.#source, position, windowBytes);
      this.#windowAt = position;
      return this.#window.subarray(0, length);
    }
    return this.#window.subarray(from, from + length);
  }
}
