/* Reads every intact entry of a Raft log file, including those after corruption. */
import { crc32 } from '../frame/crc32.js';
import { crc32OfBoth } from '../frame/crc32-combine.js';
import { isAllZero, type ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';
import {
  SEGMENT_HEADER_BYTES,
  WAL,
  Window,
  adler32,
  entryCrc32,
  readIndex,
  readU32,
  readVersion,
} from './log-files.js';
import { MAX_TERM_BYTES, TERM_VERSION } from './term.js';

export interface SalvageSink {
  /** `bytes` is valid only during the call. `checksum` is a CRC-32 in a segment, and an Adler-32 in a WAL. */
  entry(index: number, term: number, bytes: Buffer, checksum: number): void;
  /** Entries may be missing at this point. */
  hole(): void;
  /** The file ends with an incomplete record, as it can after a crash. */
  tear?(): void;
}

const SEGMENT_MAGIC = 'RASG';

/**
 * A segment's checksums do not cover its indexes, so a slot whose index jumps forward is skipped. The
 * slot count in the header is not trusted either: the table ends where the first entry starts.
 *
 * @param floor the index of the member's snapshot. Indexes may jump up to it.
 * @throws UnsupportedVersionError
 */
export function salvageSegment(source: ByteSource, floor: number, sink: SalvageSink): void {
  const { size } = source;
  if (size < SEGMENT_HEADER_BYTES) return sink.hole();
  const window = new Window(source);
  const header = Buffer.alloc(SEGMENT_HEADER_BYTES);
  source.readInto(header, 0);
  const hasMagic = header.toString('latin1', 0, 4) === SEGMENT_MAGIC;
  if (!hasMagic) sink.hole();
  const slotBytes = hasMagic && readVersion(header, SEGMENT_MAGIC, 2, 2) === 1 ? 28 : 32;
  // The largest possible slot table, which is usually the whole file.
  const table = Buffer.allocUnsafe(Math.min(size, SEGMENT_HEADER_BYTES + 0xffff * 32));
  source.readInto(table, 0);
  const entryAt = (position: number, length: number): Buffer =>
    position + length <= table.length
      ? table.subarray(position, position + length)
      : window.slice(position, length);
  let [tableEnd, dataEnd] = [
    table.length,
    SEGMENT_HEADER_BYTES + header.readUInt16BE(6) * slotBytes,
  ];
  const isVerified = areAllIntact(table, slotBytes, dataEnd);
  let [expected, isAfterBlank] = [Infinity, false];
  for (let at = SEGMENT_HEADER_BYTES; at + slotBytes <= tableEnd; at += slotBytes, expected++) {
    const position = slotBytes === 28 ? readU32(table, at + 16) : readIndex(table, at + 16);
    const length = readU32(table, at + slotBytes - 8);
    if (length === 0 && isAllZero(table.subarray(at, at + slotBytes))) {
      isAfterBlank = true;
      continue;
    }
    if (isAfterBlank) sink.hole();
    isAfterBlank = false;
    const fits = position >= at + slotBytes && position + length <= size;
    const bytes = fits && length > 0 && length <= MAX_TERM_BYTES && entryAt(position, length);
    const index = readIndex(table, at);
    const checksum = readU32(table, at + slotBytes - 4);
    if (!bytes || (!isVerified && entryCrc32(bytes) !== checksum)) {
      sink.hole();
      continue;
    }
    tableEnd = Math.min(tableEnd, position);
    dataEnd = position + length;
    if (index > Math.max(expected, floor + 1)) sink.hole();
    else {
      sink.entry(index, readIndex(table, at + 8), bytes, checksum);
      expected = index;
    }
  }
  if (dataEnd < size && writtenEnd(source, dataEnd) > dataEnd) sink.hole();
}

/**
 * Verifies all entries of an undamaged file in one native call: the checksums of adjacent entries combine to
 * the checksum of their concatenation.
 *
 * @param file the start of the file. The result is `false` if an entry lies beyond it.
 */
function areAllIntact(file: Buffer, slotBytes: number, dataStart: number): boolean {
  if (dataStart > file.length) return false;
  let [at, end, checksum] = [SEGMENT_HEADER_BYTES, dataStart, 0];
  for (; at < dataStart; at += slotBytes) {
    const length = readU32(file, at + slotBytes - 8);
    if (length === 0) break;
    if ((slotBytes === 28 ? readU32(file, at + 16) : readIndex(file, at + 16)) !== end)
      return false;
    checksum = crc32OfBoth(checksum, readU32(file, at + slotBytes - 4), length);
    end += length;
  }
  return (
    end > dataStart &&
    end <= file.length &&
    isAllZero(file.subarray(at, dataStart)) &&
    crc32(file.subarray(dataStart, end)) === checksum
  );
}

/** A uid is the name of a directory. */
const MAX_UID_BYTES = 255;
/** From the start of a record to the first byte of its entry. */
const MAX_HEAD_BYTES = 3 + 2 + MAX_UID_BYTES + WAL.fixedBytes + 1;
const isUid = (bytes: Buffer): boolean => bytes.length > 0 && !bytes.includes(0);

/**
 * After corruption, advances byte by byte to the next record with a valid checksum. A torn last record
 * is no hole.
 *
 * @param sinks by uid. The groups share the file, so each sink is told of every hole.
 * @throws UnsupportedVersionError
 */
export function salvageWal(source: ByteSource, sinks: ReadonlyMap<string, SalvageSink>): void {
  const { size } = source;
  if (size < WAL.headerBytes) return;
  const window = new Window(source);
  const header = window.slice(0, WAL.headerBytes);
  if (header.toString('latin1', 0, 4) === WAL.magic) readVersion(header, WAL.magic, 1, 1);
  const writers = new Map<number, SalvageSink | undefined>();
  const end = Math.min(writtenEnd(source, 0), size - 3 - WAL.fixedBytes);
  let isAfterCorruption = false;
  let intactEnd: number = WAL.headerBytes;
  for (let start = WAL.headerBytes; start < end;) {
    // The window must not move past `start`, or each step through corruption would move it back.
    const head = window.load(start, Math.min(MAX_HEAD_BYTES, size - start));
    const flags = readU32(window.bytes, head) >>> 8;
    const uidBytes = (flags & WAL.known) === 0 ? readU32(window.bytes, head + 1) & 0xffff : null;
    const position = start + 3 + (uidBytes === null ? 0 : 2 + uidBytes);
    const length = Number(uidBytes) > MAX_UID_BYTES ? 0 : intactLength(window, position, size);
    // The end of a corrupt record can look like the start of a longer header for the next one.
    if (length === 0 || (uidBytes !== null && !isUid(window.slice(start + 5, uidBytes)))) {
      isAfterCorruption = true;
      start++;
      continue;
    }
    if (isAfterCorruption) for (const sink of sinks.values()) sink.hole();
    isAfterCorruption = false;
    const writer = flags % WAL.known;
    if (uidBytes !== null && !writers.has(writer))
      writers.set(writer, sinks.get(window.slice(start + 5, uidBytes).toString()));
    const checksum = window.uint(position, 4);
    const at = window.load(position + 8, 16 + length);
    const { bytes } = window;
    writers
      .get(writer)
      ?.entry(
        readIndex(bytes, at),
        readIndex(bytes, at + 8),
        bytes.subarray(at + 16, at + 16 + length),
        checksum,
      );
    start = intactEnd = position + WAL.fixedBytes + length;
  }
  if (intactEnd < size) for (const sink of sinks.values()) sink.tear?.();
}

/** The length of the entry whose checksum is at `position`; 0 unless the entry is intact. */
function intactLength(window: Window, position: number, size: number): number {
  if (position + WAL.fixedBytes >= size) return 0;
  const head = window.load(position, WAL.fixedBytes + 1);
  const [checksum, length] = [readU32(window.bytes, head), readU32(window.bytes, head + 4)];
  const isPlausible =
    window.bytes[head + WAL.fixedBytes] === TERM_VERSION &&
    length + 16 <= MAX_TERM_BYTES &&
    position + WAL.fixedBytes + length <= size &&
    // The index and the term rule out random bytes, whose checksum can take megabytes to compute.
    Number.isSafeInteger(readIndex(window.bytes, head + 8)) &&
    Number.isSafeInteger(readIndex(window.bytes, head + 16));
  if (!isPlausible) return 0;
  const at = window.load(position + 8, 16 + length);
  return adler32(window.bytes, at, at + 16 + length) === checksum ? length : 0;
}
