/* Reads every intact entry of a write-ahead log, including those after corruption. */
import type { ByteSource } from '../scan/byte-source.js';
import { writtenEnd } from '../scan/written-end.js';
import { WAL, Window, adler32, readIndex, readU32, readVersion } from './log-files.js';
import type { SalvageSink } from './salvage-log.js';
import { MAX_TERM_BYTES, TERM_VERSION } from './term.js';
import { MemberUids, WalWriters } from './wal-writers.js';

const FLAG_BYTES = 3;
/** In a first record, the uid follows the flags and its own length. */
const UID_OFFSET = FLAG_BYTES + 2;
/** A uid is the name of a directory. */
const MAX_UID_BYTES = 255;
/** From the start of a record to the first byte of its entry. */
const MAX_HEAD_BYTES = UID_OFFSET + MAX_UID_BYTES + WAL.fixedBytes + 1;

interface WalRecord {
  /** The number that the record states. */
  readonly writer: number;
  /** `null` unless this is its writer's first record. */
  readonly uid: string | null;
  /** The uid was recognized although the header is corrupt. */
  readonly isCorrected: boolean;
  /** The position of the checksum. */
  readonly position: number;
  /** The length of the entry; 0 if the entry is corrupt. */
  readonly length: number;
}

/**
 * After corruption, advances byte by byte to the next record. A torn last record is no hole.
 *
 * @param sinks by uid, for every member of the node: the uids help to recognize a corrupt first record.
 *   The groups share the file, so each sink is told of every hole.
 * @throws NewerVersionError
 */
export function salvageWal(source: ByteSource, sinks: ReadonlyMap<string, SalvageSink>): void {
  const { size } = source;
  if (size < WAL.headerBytes) return;
  const window = new Window(source);
  const header = window.slice(0, WAL.headerBytes);
  if (header.toString('latin1', 0, 4) === WAL.magic) readVersion(header, WAL.magic, 1, 1);

  const uids = new MemberUids(sinks.keys());
  const router = new RecordRouter(sinks);
  const end = Math.min(writtenEnd(source, 0), size - FLAG_BYTES - WAL.fixedBytes);
  let intactEnd: number = WAL.headerBytes;

  for (let start = WAL.headerBytes; start < end;) {
    const record = recordAt(window, start, size, uids);
    const isIntact = record !== null && record.length > 0;
    if (isIntact && start > intactEnd) router.reportHole();

    const sink = record && router.sinkOf(record);
    if (!isIntact) {
      router.writers.skipCorruption();
      start++;
      continue;
    }

    if (sink) passEntry(window, record, sink);
    start = intactEnd = record.position + WAL.fixedBytes + record.length;
  }

  if (intactEnd < size) for (const sink of sinks.values()) sink.tear?.();
}

/** Finds the sink of each record, and reports a hole to every member that may own a record without one. */
class RecordRouter {
  readonly writers: WalWriters;
  readonly #sinks: ReadonlyMap<string, SalvageSink>;
  readonly #unknownWriters = new Set<number>();

  constructor(sinks: ReadonlyMap<string, SalvageSink>) {
    this.writers = new WalWriters(sinks.size);
    this.#sinks = sinks;
  }

  sinkOf({ writer, uid, isCorrected }: WalRecord): SalvageSink | undefined {
    if (uid === null) return this.#sinkOfNumber(writer);

    const sink = this.#sinks.get(uid);
    const hasWrongNumber = this.writers.declare(uid, writer) !== writer;
    // No entry is lost, but `ra` would misread the file, so the member must count as damaged.
    if (isCorrected || hasWrongNumber) sink?.hole();
    return sink;
  }

  #sinkOfNumber(writer: number): SalvageSink | undefined {
    const uid = this.writers.uidOf(writer);
    if (uid !== null) return this.#sinks.get(uid);

    if (!this.#unknownWriters.has(writer)) this.reportHole();
    this.#unknownWriters.add(writer);
    return undefined;
  }

  reportHole(): void {
    for (const sink of this.#sinks.values()) sink.hole();
  }
}

/** An intact record, or a corrupt one that names a member; otherwise `null`. */
function recordAt(window: Window, start: number, size: number, uids: MemberUids): WalRecord | null {
  // The window must not move past `start`, or each step through corruption would move it back.
  const headBytes = Math.min(MAX_HEAD_BYTES, size - start);
  const head = window.load(start, headBytes);
  const flags = readU32(window.bytes, head) >>> 8;
  const writer = flags % WAL.known;
  const isFirst = (flags & WAL.known) === 0;
  const uidBytes = readU32(window.bytes, head + 1) & 0xffff;

  if (!isFirst) {
    const position = start + FLAG_BYTES;
    const length = intactLength(window, position, size);
    if (length > 0) return { writer, uid: null, isCorrected: false, position, length };
  }

  const uidAt = window.load(start, headBytes) + UID_OFFSET;
  const member = uids.startingAt(window.bytes, uidAt);
  if (member && UID_OFFSET + member.length <= headBytes) {
    const isExact = member.equals(window.bytes.subarray(uidAt, uidAt + uidBytes));
    const position = start + UID_OFFSET + member.length;
    const length = intactLength(window, position, size);
    // A record that is torn inside its uid also has one wrong byte, but is no corruption.
    const isCorrected = length > 0 && (!isFirst || !isExact);
    return { writer, uid: member.toString(), isCorrected, position, length };
  }

  if (!isFirst || uidBytes === 0 || uidBytes > MAX_UID_BYTES) return null;
  const position = start + UID_OFFSET + uidBytes;
  const length = intactLength(window, position, size);
  if (length === 0) return null;

  const uid = window.slice(start + UID_OFFSET, uidBytes);
  const similar = uids.resembling(uid);
  if (similar) return { writer, uid: similar.toString(), isCorrected: true, position, length };

  // The end of a corrupt record can look like the start of a longer header for the next one.
  if (uid.includes(0)) return null;
  return { writer, uid: uid.toString(), isCorrected: false, position, length };
}

function passEntry(window: Window, { position, length }: WalRecord, sink: SalvageSink): void {
  const checksum = window.uint(position, 4);
  const at = window.load(position + 8, 16 + length);
  const { bytes } = window;
  const entry = bytes.subarray(at + 16, at + 16 + length);
  sink.entry(readIndex(bytes, at), readIndex(bytes, at + 8), entry, checksum);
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
