/* Reads every intact entry of a Raft segment file, including those after corruption. */
import { crc32 } from '../frame/crc32.js';
import { crc32OfBoth } from '../frame/crc32-combine.js';
import { isAllZero, type ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';
import { SEGMENT_HEADER_BYTES, Window, readIndex, readU32, readVersion } from './log-files.js';
import { MAX_TERM_BYTES } from './term.js';
import { entryCrc32 } from './entry-checksum.js';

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
 * @throws NewerVersionError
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
