/* Reads the DETS tables `names.dets` and `meta.dets`, and predicts whether Erlang can use them. */
import { Md5 } from '../digest/md5.js';
import { elementsOf, keyOf } from './term-access.js';
import { RaftFormatError, decodeTerm, type Term, NewerVersionError } from './term.js';

export type DetsRow = readonly Term[];

export interface DetsTable {
  /** The rows that can be decoded, with `null` for nested terms. Rows have no checksum. */
  readonly rows: readonly DetsRow[];
  /** Why Erlang refuses the file, or fails when it uses the table; `null` if it does neither. */
  readonly fault: string | null;
}

/** Byte positions in the file. */
const AT = {
  freeLists: 0,
  magic: 4,
  closed: 8,
  type: 12,
  version: 16,
  slots: 24,
  keyPosition: 28,
  rowCount: 32,
  hashMethod: 48,
  md5: 168,
  base: 184,
  slotDirectory: 312,
};
const DETS_VERSION = 9;
const HEADER_BYTES = 188;
const MAGIC = { file: 0x00abcdef, block: 0x12345678, freeList: 0x03abcdef };
const BLOCK_MAGIC = Buffer.of(0x12, 0x34, 0x56, 0x78);
const LAST_FREE_LIST = 12345;
const MIN_SLOTS = 256;
/** A row has at most two atoms, a uid and two integers. */
const MAX_ROW_BYTES = 4096;
const MAX_COLUMNS = 4;
const MAX_ROWS = 100_000;
const MAX_BLOCK_ROWS = 10_000;
const REPAIR_CHUNK_BYTES = 8192;
const COMPRESSED = 80;

/** @throws NewerVersionError */
export function parseDets(bytes: Buffer): DetsTable {
  try {
    checkHeader(bytes);
    // Erlang rebuilds the hash table of a file that was not closed, and skips bad blocks.
    const isClosed = hasRecordedSize(bytes) && u32(bytes, AT.closed) !== 0;
    return { rows: isClosed ? indexedRows(bytes) : scannedRows(bytes), fault: null };
  } catch (error) {
    if (!(error instanceof RaftFormatError) || error instanceof NewerVersionError) throw error;
    return { rows: scannedRows(bytes), fault: error.message };
  }
}

function checkHeader(bytes: Buffer): void {
  if (bytes.length < HEADER_BYTES)
    throw new RaftFormatError(`the file is ${bytes.length === 0 ? 'empty' : 'truncated'}`);
  const md5 = new Md5();
  md5.update(bytes.subarray(AT.type, AT.md5));
  const hasMagic = u32(bytes, AT.magic) === MAGIC.file;
  const [version, checksum] = [u32(bytes, AT.version), bytes.toString('hex', AT.md5, AT.base)];
  const isChecked = checksum === md5.digest();
  if (hasMagic && isChecked && version > DETS_VERSION)
    throw new NewerVersionError(`the table has version ${version}`);

  const isValid =
    hasMagic &&
    u32(bytes, AT.type) === 1 &&
    version === DETS_VERSION &&
    u32(bytes, AT.keyPosition) === 1 &&
    (isChecked || checksum === '0'.repeat(32)) &&
    !(hasRecordedSize(bytes) && Math.max(u32(bytes, AT.closed), u32(bytes, AT.hashMethod)) > 1);
  if (!isValid) throw new RaftFormatError('the header is corrupt');
}

/** A closed file ends with its own size, relative to the base. */
function hasRecordedSize(bytes: Buffer): boolean {
  return u32(bytes, bytes.length - 4) + u32(bytes, AT.base) === bytes.length;
}

interface Extent {
  readonly start: number;
  readonly bytes: number;
}

/** Follows the hash table. The used and free blocks must cover the file without overlapping. */
function indexedRows(bytes: Buffer): DetsRow[] {
  const slots = u32(bytes, AT.slots);
  const rows: DetsRow[] = [];
  const rowStarts = new Set<number>();
  const extents: Extent[] = [];
  check(slots * 8 <= bytes.length);
  for (let slot = 0; slot < slots; slot++) {
    const pages = u32(bytes, AT.slotDirectory + 4 * (slot >>> 17));
    const pair = u32(bytes, pages + 4 * ((slot >>> 8) & 511)) + 8 * (slot & 255);
    const [size, start] = [u32(bytes, pair), u32(bytes, pair + 4)];
    if (size === 0 && start === 0) continue;
    check(u32(bytes, start) === size && u32(bytes, start + 4) === MAGIC.block);
    const block = readBlock(bytes, start, rowStarts);
    rows.push(...block);
    check(rows.length <= MAX_ROWS);
    // A row with a corrupt key is listed, but cannot be looked up.
    for (const [key] of slots === MIN_SLOTS ? block : [])
      check(typeof key !== 'string' || atomHash(key) % MIN_SLOTS === slot);
    extents.push({ start, bytes: 2 ** Math.ceil(Math.log2(size)) });
  }
  check(rows.length === u32(bytes, AT.rowCount));
  const blocks = [...extents, ...freeExtents(bytes)].sort((a, b) => a.start - b.start);
  // A larger table also allocates its pages of slots among the blocks.
  if (slots > MIN_SLOTS) return rows;
  let end = u32(bytes, AT.base) || blocks[0]?.start;
  for (const block of blocks) {
    check(block.start === end);
    end = block.start + block.bytes;
  }
  return rows;
}

/** Erlang's `phash2` of an atom. */
function atomHash(atom: string): number {
  return Buffer.from(atom, 'latin1').reduce((sum, byte) => {
    const hash = (sum << 4) + byte;
    return (hash ^ ((hash >>> 24) & 0xf0)) & 0x0fffffff;
  }, 0);
}

function freeExtents(bytes: Buffer): Extent[] {
  const extents: Extent[] = [];
  for (let at = u32(bytes, AT.freeLists); ; at += u32(bytes, at)) {
    const [size, sizeClass] = [u32(bytes, at), u32(bytes, at + 8)];
    check(u32(bytes, at + 4) === MAGIC.freeList);
    if (sizeClass === LAST_FREE_LIST) return extents;
    check(size > 12 && size % 4 === 0 && sizeClass <= 32 && extents.length <= MAX_ROWS);
    for (let item = at + 12; item < at + size; item += 4)
      extents.push({ start: u32(bytes, item), bytes: 2 ** (sizeClass - 1) });
  }
}

function scannedRows(bytes: Buffer): DetsRow[] {
  const rows: DetsRow[] = [];
  const rowStarts = new Set<number>();
  let at = bytes.indexOf(BLOCK_MAGIC, 4);
  for (let blocks = 0; at >= 0; at = bytes.indexOf(BLOCK_MAGIC, at + 4)) {
    if (Math.max(++blocks, rowStarts.size) > MAX_ROWS) break;
    // Erlang stops at a block that could be valid, but ends after the file.
    const size = u32(bytes, at - 4);
    if (at - 4 + size > bytes.length && size <= REPAIR_CHUNK_BYTES) break;
    try {
      rows.push(...readBlock(bytes, at - 4, rowStarts));
    } catch (error) {
      if (!(error instanceof RaftFormatError)) throw error;
    }
  }
  return rows;
}

/**
 * One corrupt row makes the whole block unusable.
 *
 * @param rowStarts the rows of earlier blocks. Blocks never share a row, so none is decoded twice.
 */
function readBlock(bytes: Buffer, start: number, rowStarts: Set<number>): DetsRow[] {
  const rows: DetsRow[] = [];
  const end = start + u32(bytes, start);
  for (let at = start + 8; at < end; at += u32(bytes, at)) {
    const size = u32(bytes, at);
    check(size > 4 && size <= MAX_ROW_BYTES && at + size <= Math.min(end, bytes.length));
    check(bytes[at + 5] !== COMPRESSED && rows.length < MAX_BLOCK_ROWS && !rowStarts.has(at));
    rowStarts.add(at);
    const term = decodeTerm(bytes.subarray(at + 4, at + size));
    const row = elementsOf(term);
    // Erlang refuses an atom that is not valid UTF-8.
    check(row.length > 0 && !keyOf(term).includes('\uFFFD'));
    rows.push(row.slice(0, MAX_COLUMNS + 1).map((item) => (isNested(item) ? null : item)));
  }
  return rows;
}

/** Nested terms are not needed, and keeping them could exhaust the memory. */
function isNested(term: Term): boolean {
  return typeof term === 'object' && term !== null && !('text' in term);
}

function u32(bytes: Buffer, at: number): number {
  check(at + 4 <= bytes.length);
  return bytes.readUInt32BE(at);
}

function check(isValid: boolean): void {
  if (!isValid) throw new RaftFormatError('the table is corrupt');
}
