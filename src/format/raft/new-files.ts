/* Encodes the files of a new Raft directory. `writeNodeDirectory` lists them. See docs/internals/raft.md#rebuilding. */
import { Md5 } from '../digest/md5.js';
import { entryCrc32 } from './entry-checksum.js';
import { SEGMENT_HEADER_BYTES } from './log-files.js';
import { TAG, TERM_VERSION, type Term } from './term.js';

/** An atom is a string, and a binary is a buffer. */
export type Column = string | number | Buffer;

function words(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [at, value] of values.entries()) bytes.writeUInt32BE(value, 4 * at);
  return bytes;
}

function encode(value: Term): Buffer {
  const tagged = (tag: number, ...parts: Buffer[]): Buffer =>
    Buffer.concat([Buffer.of(tag), ...parts]);
  if (value === null) throw new RangeError('a float, pid or reference cannot be encoded');
  if (typeof value === 'string')
    return tagged(TAG.smallAtom, Buffer.of(Buffer.byteLength(value)), Buffer.from(value));
  if (typeof value === 'bigint') {
    if (value < 2 ** 31) return tagged(TAG.integer, words(Number(value)));
    const digits = Buffer.alloc(8);
    digits.writeBigUInt64LE(value);
    return tagged(TAG.bigInteger, Buffer.of(digits.length, 0), digits);
  }
  if (Array.isArray(value))
    return tagged(TAG.list, words(value.length), ...value.map(encode), tagged(TAG.nil));
  if ('text' in value)
    return tagged(TAG.binary, words(Buffer.byteLength(value.text)), Buffer.from(value.text));
  if ('tuple' in value)
    return tagged(TAG.smallTuple, Buffer.of(value.tuple.length), ...value.tuple.map(encode));
  return tagged(
    TAG.map,
    words(value.pairs.length),
    ...value.pairs.flatMap((pair) => pair.map(encode)),
  );
}

/** Integers must be unsigned, and have at most 64 bits. */
function encodeTerm(value: Term): Buffer {
  return Buffer.concat([Buffer.of(TERM_VERSION), encode(value)]);
}

function termOfColumn(value: Column): Term {
  if (typeof value === 'string') return value;
  return typeof value === 'number' ? BigInt(value) : { text: value.toString() };
}

/** A command that nobody waits for. `time` is in epoch milliseconds. */
export function commandEntry(command: readonly Term[], time: bigint): Buffer {
  return encodeTerm({ tuple: ['$usr', { pairs: [['ts', time]] }, { tuple: command }, 'noreply'] });
}

/** The entry that starts a term, and raises the machine version to `version`. */
export function electionEntry(version: number, time: bigint): Buffer {
  return encodeTerm({ tuple: ['noop', { pairs: [['ts', time]] }, BigInt(version)] });
}

/** `ra` starts every log with this entry, at index 0 and term 0. */
export const ORIGIN_ENTRY = encodeTerm('undefined');

const DETS_DATA_START = 1336;

/** The table is marked as not closed, so Erlang builds its hash table when it opens the file. */
export function encodeDets(rows: readonly (readonly Column[])[]): Buffer {
  const settings = Buffer.concat([words(1, 9, 256, 256, 1, 0, 0, 256, 2 ** 25, 1, 0)], 156);
  const md5 = new Md5();
  md5.update(settings);
  const header = [words(0, 0x00abcdef, 0), settings, Buffer.from(md5.digest(), 'hex')];
  const blocks = rows.map((row) => {
    const term = encodeTerm({ tuple: row.map(termOfColumn) });
    const size = 12 + term.length;
    const padded = 2 ** Math.ceil(Math.log2(size));
    return Buffer.concat([words(size, 0x12345678, 4 + term.length), term], padded);
  });
  return Buffer.concat([Buffer.concat(header, DETS_DATA_START), ...blocks]);
}

const SLOTS = 4096;
const SLOT_BYTES = 32;

export function segmentFileName(number: number): string {
  return `${String(number).padStart(16, '0')}.segment`;
}

/** The header and slots of a version 2 segment. The entries follow it in the order of their slots. */
export class SlotTable {
  readonly bytes = Buffer.alloc(SEGMENT_HEADER_BYTES + SLOTS * SLOT_BYTES);
  #at = SEGMENT_HEADER_BYTES;
  #dataEnd = this.bytes.length;

  constructor() {
    this.bytes.write('RASG');
    this.bytes.writeUInt16BE(2, 4);
    this.bytes.writeUInt16BE(SLOTS, 6);
  }

  get isFull(): boolean {
    return this.#at === this.bytes.length;
  }

  add(index: number, term: number, entry: Buffer, crc = entryCrc32(entry)): void {
    this.#u64(index);
    this.#u64(term);
    this.#u64(this.#dataEnd);
    this.#at = this.bytes.writeUInt32BE(entry.length, this.#at);
    this.#at = this.bytes.writeUInt32BE(crc, this.#at);
    this.#dataEnd += entry.length;
  }

  #u64(value: number): void {
    if (value >= 2 ** 32) this.bytes.writeUInt32BE(Math.floor(value / 2 ** 32), this.#at);
    this.#at = this.bytes.writeUInt32BE(value >>> 0, this.#at + 4);
  }
}
