/* Streams the entries of the two kinds of log file that the `ra` library writes. */
import ADLER32 from 'adler-32';
import { crc32 } from '../frame/crc32.js';
import { createKernel } from '../kernel/create-kernel.js';
import type { FrameKernel } from '../kernel/frame-kernel.js';
import { isAllZero, type ByteSource, readBytes } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';
import { MAX_TERM_BYTES, RaftFormatError, NewerVersionError, decodeTerm } from './term.js';
import { elementsOf } from './term-access.js';

/** An encoded entry inside a larger buffer. Slicing a buffer costs more than checking most entries. */
export interface EntryBytes {
  readonly buffer: Buffer;
  readonly start: number;
  readonly end: number;
}

export function sliceOf({ buffer, start, end }: EntryBytes): Buffer {
  return buffer.subarray(start, end);
}

/** Receives the entries of one member. */
export interface EntrySink {
  /** `entry` is valid only during the call. `dropsEarlier` discards all lower indexes. */
  add(index: number, term: number, entry: EntryBytes, dropsEarlier: boolean): void;
}

/** By default, `ra` starts a new WAL at 256 MB and a new segment at 64 MB. */
export const MAX_RAFT_FILE_BYTES = 4 * 2 ** 30;
const WINDOW_BYTES = 1024 * 1024;
export const WAL = {
  magic: 'RAWA',
  headerBytes: 5,
  cut: 0x800000,
  known: 0x400000,
  fixedBytes: 24,
};
export const SEGMENT_HEADER_BYTES = 8;
const NO_BYTES: EntryBytes = { buffer: Buffer.alloc(0), start: 0, end: 0 };
const SMALL_TUPLE = 104;
const DOLLAR = 36;

/** Files are scanned one at a time. A new buffer for each would cost more than reading the file. */
let sharedKernel: FrameKernel | null = null;
let sharedTable = Buffer.alloc(0);

/** A sliding buffer over a file. */
export class Window {
  bytes: Buffer;
  readonly #source: ByteSource;
  /** The kernel whose memory `bytes` is; `null` once an entry was too large for that memory. */
  #kernel: FrameKernel | null;
  #start = 0;
  #end = 0;

  constructor(source: ByteSource) {
    this.#source = source;
    this.#kernel = sharedKernel ??= createKernel(WINDOW_BYTES);
    const { buffer, byteOffset, length } = this.#kernel.window;
    this.bytes = Buffer.from(buffer, byteOffset, length);
  }

  /** Loads a range that lies within the file, and returns its position in `bytes`. */
  load(position: number, length: number): number {
    if (position >= this.#start && position + length <= this.#end) return position - this.#start;
    this.#read(position, length);
    return 0;
  }

  #read(position: number, length: number): void {
    if (length > MAX_TERM_BYTES)
      throw new RaftFormatError(`the entry at byte ${position} is larger than 128 MiB`);
    if (length > this.bytes.length) {
      this.bytes = Buffer.allocUnsafe(length);
      this.#kernel = null;
    }
    // Reading ahead pays only when moving forward.
    const ahead = position >= this.#start ? WINDOW_BYTES : 0;
    this.#start = position;
    this.#end = Math.min(this.#source.size, position + Math.max(length, ahead));
    this.#source.readInto(this.bytes.subarray(0, this.#end - position), position);
  }

  slice(position: number, length: number): Buffer {
    const at = this.load(position, length);
    return this.bytes.subarray(at, at + length);
  }

  uint(position: number, length: number): number {
    const at = this.load(position, length);
    return this.bytes.readUIntBE(at, length);
  }

  /** The CRC-32 of a range of `bytes`. */
  crc32(start: number, end: number): number {
    return this.#kernel?.checksum(start, end - start) ?? crc32(this.bytes.subarray(start, end));
  }

  /** The Adler-32 of a range of `bytes`. */
  adler32(start: number, end: number): number {
    return this.#kernel?.adler32?.(start, end - start) ?? adler32(this.bytes, start, end);
  }
}

/** The caller checks the bounds. The argument checks of `readUInt32BE` cost more than the read. */
export function readU32(bytes: Buffer, at: number): number {
  const high = ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
  const low = ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number);
  return ((high << 16) | low) >>> 0;
}

export function readIndex(bytes: Buffer, at: number): number {
  const high = readU32(bytes, at);
  const low = readU32(bytes, at + 4);
  // Without the multiplication, the result stays a small integer and is not allocated.
  return high === 0 ? low : high * 2 ** 32 + low;
}

/**
 * Checks the magic, and returns the version that follows it. No checksum covers a version, so any higher one counts as newer.
 * @throws NewerVersionError; RaftFormatError.
 */
export function readVersion(header: Buffer, magic: string, bytes: number, newest: number): number {
  if (header.length < 4 + bytes || header.toString('latin1', 0, 4) !== magic)
    throw new RaftFormatError(`expected a ${magic} header`);
  const version = header.readUIntBE(4, bytes);
  if (version === 0) throw new RaftFormatError('the header is corrupt');
  if (version > newest) throw new NewerVersionError(`the Raft file has version ${version}`);
  return version;
}

/**
 * Reads a write-ahead log, which all groups of a node share. Entries of other members than those in
 * `sinks` (by uid) never leave this function. A torn last record ends the file.
 *
 * @throws RaftFormatError if data follows a corrupt record.
 */
export function scanWal(
  source: ByteSource,
  sinks: { get(uid: string): EntrySink | undefined },
  verifies: boolean,
): void {
  const { size } = source;
  if (size === 0) return;
  const window = new Window(source);
  readVersion(window.slice(0, Math.min(size, WAL.headerBytes)), WAL.magic, 1, 1);
  const writers = new Map<number, EntrySink | null>();
  for (let start = WAL.headerBytes; start + 3 + WAL.fixedBytes <= size;) {
    const head = window.load(start, 4);
    const flags = readU32(window.bytes, head) >>> 8;
    const writer = flags % WAL.known;
    let position = start + 3;
    if ((flags & WAL.known) === 0) {
      const uidBytes = window.uint(position, 2);
      if (uidBytes === 0) return requireTorn(source, window, start, position);
      position += 2 + uidBytes;
      if (position + WAL.fixedBytes > size) return requireTorn(source, window, start);
      writers.set(writer, sinks.get(window.slice(start + 5, uidBytes).toString()) ?? null);
    }
    const fixed = window.load(position, 8);
    const checksum = readU32(window.bytes, fixed);
    const end = position + WAL.fixedBytes + readU32(window.bytes, fixed + 4);
    if (end > size) return requireTorn(source, window, start);
    const at = window.load(position + 8, end - position - 8);
    const { bytes } = window;
    const stop = at + end - position - 8;
    const sink = writers.get(writer);
    const isEmpty = stop === at + 16;
    if (
      sink === undefined ||
      isEmpty ||
      (verifies && checksum !== 0 && window.adler32(at, stop) !== checksum)
    )
      return requireTorn(source, window, start, end);
    sink?.add(
      readIndex(bytes, at),
      readIndex(bytes, at + 8),
      { buffer: bytes, start: at + 16, end: stop },
      flags >= WAL.cut,
    );
    start = end;
  }
}

export function adler32(bytes: Buffer, start: number, end: number): number {
  return ADLER32.buf(bytes.subarray(start, end)) >>> 0;
}

function corruptRecord(position: number): RaftFormatError {
  return new RaftFormatError(`the record at byte ${position} is corrupt, and more data follows it`);
}

/** A corrupt length can make a record look torn. An intact record after it shows the difference. */
function requireTorn(
  source: ByteSource,
  window: Window,
  start: number,
  claimedEnd = source.size,
): void {
  if (writtenEnd(source, claimedEnd) > claimedEnd) throw corruptRecord(start);
  const rest = window.slice(start, Math.min(source.size - start, 64 * 1024));
  for (let at = 3; at + WAL.fixedBytes < rest.length; at++) {
    const end = at + WAL.fixedBytes + rest.readUInt32BE(at + 4);
    const startsTerm = rest[at + WAL.fixedBytes] === 131;
    if (startsTerm && end <= rest.length && adler32(rest, at + 8, end) === rest.readUInt32BE(at))
      throw corruptRecord(start);
  }
}

/**
 * Reads the entries of a `.segment` file. Those up to the index `after`, which a snapshot covers,
 * are passed on without their bytes.
 *
 * @param onCorrupt receives each entry that cannot be read. An interrupted flush leaves such entries.
 *   They do no harm if a later slot or the WAL has the same index.
 * @throws RaftFormatError if the header or the slot table is corrupt.
 */
export function scanSegment(
  source: ByteSource,
  sink: EntrySink,
  after: number,
  verifies: boolean,
  onCorrupt: (index: number, reason: string) => void,
): void {
  const { size } = source;
  const window = new Window(source);
  const header = window.slice(0, Math.min(size, SEGMENT_HEADER_BYTES));
  const slotBytes = readSegmentVersion(source) === 1 ? 28 : 32;
  if (size < SEGMENT_HEADER_BYTES) throw new RaftFormatError('the header is truncated');
  const dataStart = SEGMENT_HEADER_BYTES + header.readUInt16BE(6) * slotBytes;
  const tableBytes = Math.min(size, dataStart) - SEGMENT_HEADER_BYTES;
  if (sharedTable.length < tableBytes) sharedTable = Buffer.allocUnsafeSlow(tableBytes);
  const table = sharedTable.subarray(0, tableBytes);
  table.set(window.slice(SEGMENT_HEADER_BYTES, tableBytes));
  const slots = new DataView(table.buffer, table.byteOffset, tableBytes);
  let at = 0;
  let dataEnd = dataStart;
  let nextIndex: number | null = null;
  for (; at < tableBytes; at += slotBytes) {
    if (at + slotBytes > tableBytes) throw new RaftFormatError('the slot table is truncated');
    const index = indexAt(slots, at);
    const term = indexAt(slots, at + 8);
    const position = slotBytes === 28 ? slots.getUint32(at + 16) : indexAt(slots, at + 16);
    const length = slots.getUint32(at + slotBytes - 8);
    const checksum = slots.getUint32(at + slotBytes - 4);
    if (position === 0 && isAllZero(table.subarray(at, at + slotBytes))) break;
    // ra appends after the last slot's entry, so a wrong position makes it overwrite other entries.
    if (position !== dataEnd || length === 0)
      throw new RaftFormatError(`the slot at byte ${SEGMENT_HEADER_BYTES + at} is corrupt`);
    dataEnd = position + length;
    nextIndex = index + 1;
    if (index <= after) sink.add(index, term, NO_BYTES, false);
    else if (dataEnd > size) onCorrupt(index, `entry ${index} is truncated`);
    else {
      const start = window.load(position, length);
      const end = start + length;
      if (!verifies || checksum === 0 || window.crc32(start, end) === checksum)
        sink.add(index, term, { buffer: window.bytes, start, end }, false);
      else onCorrupt(index, `entry ${index} has a wrong checksum`);
    }
  }
  const hasMore = !isAllZero(table.subarray(at)) || writtenEnd(source, dataEnd) > dataEnd;
  if (hasMore)
    onCorrupt(nextIndex ?? Infinity, `the slot at byte ${SEGMENT_HEADER_BYTES + at} is missing`);
}

/** @throws NewerVersionError; RaftFormatError. */
export function readSegmentVersion(source: ByteSource): number {
  const header = readBytes(source, 0, Math.min(source.size, SEGMENT_HEADER_BYTES));
  return readVersion(Buffer.from(header), 'RASG', 2, 2);
}

/** Like `readIndex`. A view is faster where it serves many reads. */
function indexAt(view: DataView, at: number): number {
  const high = view.getUint32(at);
  const low = view.getUint32(at + 4);
  return high === 0 ? low : high * 2 ** 32 + low;
}

export type EntryKind = 'command' | 'noop' | 'membership' | 'unknown';

/**
 * Classifies an entry by the atom that starts it: `$usr`, `noop` or `$ra_cluster_change`. The entry
 * is not decoded, so this is safe for groups that store secrets.
 */
export function entryKind(bytes: Buffer, start = 0, end = bytes.length): EntryKind {
  // The length of an atom takes one byte or two.
  const name = start + (bytes[start + 4] === 0 ? 6 : 5);
  if (name > end || bytes[start + 1] !== SMALL_TUPLE) return 'unknown';
  if (bytes[name - 1] === 4) return name < end && bytes[name] === DOLLAR ? 'command' : 'noop';
  return bytes[name - 1] === '$ra_cluster_change'.length ? 'membership' : 'unknown';
}

/** The machine version that an election has logged; `null` for any other entry. @throws RaftFormatError */
export function electionVersion(entry: EntryBytes): number | null {
  if (entryKind(entry.buffer, entry.start, entry.end) !== 'noop') return null;
  const [, , version] = elementsOf(decodeTerm(sliceOf(entry)));
  return typeof version === 'bigint' ? Number(version) : null;
}

/** Whether a segment file has only a header of zeros, as a power cut can leave it just after its creation. */
export function isBlankSegment(source: ByteSource): boolean {
  if (source.size !== SEGMENT_HEADER_BYTES) return false;
  return new Window(source).slice(0, SEGMENT_HEADER_BYTES).every((byte) => byte === 0);
}
