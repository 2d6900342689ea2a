/*
 * Decodes the Erlang external term format, within fixed limits.
 *
 * Raft files also contain password hashes, so no error from this folder quotes its input.
 *
 * `erlang_js` is not used because it rounds 64-bit integers, which would change offsets.
 */
import { inflateSync } from 'node:zlib';
import { MAX_U64 } from '../../basics/bigints.js';
import { readU32 } from '../frame/frame-header.js';

/** An atom is a string, an integer a bigint and a list an array. Floats, pids and references are `null`. */
export type Term =
  | string
  | bigint
  | null
  | Term[]
  | { readonly text: string }
  | { readonly tuple: readonly Term[] }
  | { readonly pairs: readonly (readonly [Term, Term])[] };

export class RaftFormatError extends Error {}

/** The message names the structure and its version. See `format/newer-data.ts`. */
export class NewerVersionError extends RaftFormatError {}

/** The tag is valid, but `TermReader` cannot read its type. */
export class UnsupportedTypeError extends RaftFormatError {}

export const MAX_TERM_BYTES = 128 * 1024 * 1024;
const MAX_DEPTH = 64;
const MAX_ELEMENTS = 10_000_000;

export const TERM_VERSION = 131;
export const TAG = {
  float: 70,
  compressed: 80,
  pid: 88,
  reference: 90,
  byte: 97,
  integer: 98,
  latin1Atom: 100,
  smallTuple: 104,
  tuple: 105,
  nil: 106,
  byteList: 107,
  list: 108,
  binary: 109,
  bigInteger: 110,
  smallLatin1Atom: 115,
  map: 116,
  atom: 118,
  smallAtom: 119,
} as const;
/** Bitstrings, ports, huge integers, functions, and the old forms of floats, pids and references. */
const UNSUPPORTED_TAGS = [77, 89, 99, 101, 102, 103, 111, 112, 113, 114, 117, 120];

/** Reads one encoded term, part by part. Every method throws `RaftFormatError` on bad input. */
export class TermReader {
  #bytes: Buffer;
  #at: number;
  #end: number;
  #elements = 0;

  /** Bytes outside the range from `start` to `end` have no effect on any result. */
  constructor(bytes: Buffer, start = 0, end = bytes.length) {
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
    if (this.#byte() !== TERM_VERSION) throw new RaftFormatError('not an Erlang term');
    if (this.#at < end && bytes[this.#at] === TAG.compressed) this.#inflate(start + 6);
  }

  #inflate(start: number): void {
    try {
      this.#bytes = inflateSync(this.#bytes.subarray(start, this.#end), {
        maxOutputLength: MAX_TERM_BYTES,
      });
    } catch {
      throw new RaftFormatError('a compressed term is corrupt or larger than 128 MiB');
    }
    this.#at = 0;
    this.#end = this.#bytes.length;
  }

  /** The buffer with the uncompressed encoding, to which `position` refers. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  get position(): number {
    return this.#at;
  }

  /** Returns to an earlier position. */
  rewind(position: number): void {
    this.#at = position;
  }

  /** The size of the next term if it is a small tuple; otherwise `null`. */
  smallTupleSize(): number | null {
    const isTuple = this.#at + 2 <= this.#end && this.#bytes[this.#at] === TAG.smallTuple;
    return isTuple ? (this.#bytes[this.#at + 1] as number) : null;
  }

  /** If a map is next, moves to its first key and returns the number of pairs. */
  enterMap(): number | null {
    return this.#byte() === TAG.map ? this.#count(4) : null;
  }

  /** If a small tuple that starts with this ASCII atom is next, moves to its second element. */
  enterTuple(atom: string): boolean {
    const bytes = this.#bytes;
    const tag = bytes[this.#at + 2];
    const isSmall = tag === TAG.smallAtom || tag === TAG.smallLatin1Atom;
    const isLarge = (tag === TAG.atom || tag === TAG.latin1Atom) && bytes[this.#at + 3] === 0;
    const start = this.#at + (isSmall ? 4 : 5);
    if (bytes[this.#at] !== TAG.smallTuple || !(isSmall || isLarge)) return false;
    if (bytes[start - 1] !== atom.length || start + atom.length > this.#end) return false;
    for (let n = 0; n < atom.length; n++) if (bytes[start + n] !== atom.charCodeAt(n)) return false;
    this.#at = start + atom.length;
    return true;
  }

  /** If the next term has exactly this encoding, moves past it. */
  skipEncoded(term: Uint8Array): boolean {
    const bytes = this.#bytes;
    const start = this.#at;
    if (start + term.length > this.#end) return false;
    // Similar names usually differ at the end.
    for (let n = term.length - 1; n >= 0; n--) if (term[n] !== bytes[start + n]) return false;
    this.#at += term.length;
    return true;
  }

  /** If a small tuple of this size is next, moves to its first element. */
  enterTupleOf(size: number): boolean {
    if (this.smallTupleSize() !== size) return false;
    this.#at += 2;
    return true;
  }

  /**
   * Reads the next term, and returns `null` unless it is a non-negative integer. Integers of up to
   * 48 bits are returned as numbers, because allocating a bigint is slow.
   */
  readUnsigned(): number | bigint | null {
    const start = this.#at;
    const tag = this.#byte();
    if (tag === TAG.byte) return this.#byte();
    if (tag === TAG.integer) {
      const value = this.#u32() | 0;
      return value < 0 ? null : value;
    }
    if (tag === TAG.bigInteger) {
      const length = this.#byte();
      if (length <= 6 && this.#byte() === 0) {
        const first = this.#advance(length);
        let value = 0;
        for (let at = this.#at - 1; at >= first; at--)
          value = value * 256 + (this.#bytes[at] as number);
        return value;
      }
    }
    this.#at = start;
    const term = this.read();
    return typeof term === 'bigint' && term >= 0n && term <= MAX_U64 ? term : null;
  }

  read(depth = 0): Term {
    if (depth > MAX_DEPTH)
      throw new RaftFormatError(`a term is nested over ${MAX_DEPTH} levels deep`);
    const next = (): Term => this.read(depth + 1);
    const tag = this.#byte();
    switch (tag) {
      case TAG.byte:
        return BigInt(this.#byte());
      case TAG.integer:
        return BigInt(this.#u32() | 0);
      case TAG.bigInteger: {
        const [length, sign] = [this.#byte(), this.#byte()];
        const digits = this.#bytes.subarray(this.#advance(length), this.#at);
        const value = digits.reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
        return sign === 0 ? value : -value;
      }
      case TAG.smallAtom:
      case TAG.atom:
        return this.#text(tag === TAG.atom ? 2 : 1, 'utf8');
      case TAG.smallLatin1Atom:
      case TAG.latin1Atom:
        return this.#text(tag === TAG.latin1Atom ? 2 : 1, 'latin1');
      case TAG.binary:
        return { text: this.#text(4, 'utf8') };
      case TAG.smallTuple:
      case TAG.tuple:
        return { tuple: this.#repeat(tag === TAG.tuple ? 4 : 1, next) };
      case TAG.map:
        return { pairs: this.#repeat(4, () => [next(), next()] as const) };
      case TAG.nil:
        return [];
      case TAG.byteList:
        return this.#repeat(2, () => BigInt(this.#byte()));
      case TAG.list: {
        const items = this.#repeat(4, next);
        this.skip();
        return items;
      }
      default:
        this.#at--;
        this.skip();
        return null;
    }
  }

  /** Moves past the next term without allocating or recursing. */
  skip(): void {
    const bytes = this.#bytes;
    const end = this.#end;
    let at = this.#at;
    for (let pending = 1; pending > 0; pending--) {
      // The most frequent types are handled here, with the position in a local variable.
      const tag = at + 2 <= end ? bytes[at] : null;
      if (tag === TAG.smallAtom) at += 2 + (bytes[at + 1] as number);
      else if (tag === TAG.bigInteger) at += 3 + (bytes[at + 1] as number);
      else if (tag === TAG.smallTuple) {
        pending += bytes[at + 1] as number;
        at += 2;
      } else {
        this.#at = at;
        pending += this.#enter(this.#byte());
        at = this.#at;
      }
    }
    this.#advance(at - this.#at);
  }

  /** Like `skip`, but calls `visit` just after each atom. The atom's encoding begins at `start`. */
  visitAtoms(visit: (atom: string, start: number) => void): void {
    for (let pending = 1; pending > 0; pending--) {
      const start = this.#at;
      const tag = this.#byte();
      if (tag === TAG.smallAtom || tag === TAG.smallLatin1Atom)
        visit(this.#text(1, 'latin1'), start);
      else if (tag === TAG.atom || tag === TAG.latin1Atom) visit(this.#text(2, 'latin1'), start);
      else pending += this.#enter(tag);
    }
  }

  /** Moves past the rest of a term, except for its children, and returns their number. */
  #enter(tag: number): number {
    if (tag === TAG.smallTuple) return this.#byte();
    if (tag === TAG.map) return 2 * this.#u32();
    if (tag === TAG.list) return this.#u32() + 1;
    if (tag === TAG.tuple) return this.#u32();
    this.#advance(this.#remainingBytes(tag));
    return 0;
  }

  #remainingBytes(tag: number): number {
    switch (tag) {
      case TAG.smallAtom:
      case TAG.smallLatin1Atom:
        return this.#byte();
      case TAG.bigInteger:
        return this.#byte() + 1;
      case TAG.pid:
      case TAG.reference: {
        const idBytes = tag === TAG.pid ? 12 : 4 + 4 * this.#uint(2);
        const nodeTag = this.#byte();
        return this.#uint(nodeTag === TAG.atom || nodeTag === TAG.latin1Atom ? 2 : 1) + idBytes;
      }
      case TAG.atom:
      case TAG.latin1Atom:
      case TAG.byteList:
        return this.#uint(2);
      case TAG.binary:
        return this.#u32();
      case TAG.nil:
        return 0;
      case TAG.byte:
        return 1;
      case TAG.integer:
        return 4;
      case TAG.float:
        return 8;
      default: {
        const Failure = UNSUPPORTED_TAGS.includes(tag) ? UnsupportedTypeError : RaftFormatError;
        throw new Failure('an Erlang term has an unsupported type');
      }
    }
  }

  #count(countBytes: number): number {
    const count = this.#uint(countBytes);
    this.#elements += count;
    if (this.#elements > MAX_ELEMENTS)
      throw new RaftFormatError('a term has over 10 million elements');
    return count;
  }

  #repeat<T>(countBytes: number, read: () => T): T[] {
    const count = this.#count(countBytes);
    const items: T[] = [];
    while (items.length < count) items.push(read());
    return items;
  }

  #text(lengthBytes: number, encoding: BufferEncoding): string {
    return this.#bytes.toString(encoding, this.#advance(this.#uint(lengthBytes)), this.#at);
  }

  #byte(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  #u32(): number {
    return readU32(this.#bytes, this.#advance(4));
  }

  #uint(bytes: number): number {
    const at = this.#advance(bytes);
    // The argument checks of `readUIntBE` cost more than this loop.
    let value = this.#bytes[at] as number;
    for (let n = 1; n < bytes; n++) value = value * 256 + (this.#bytes[at + n] as number);
    return value;
  }

  /** Returns the position before the move. */
  #advance(bytes: number): number {
    const start = this.#at;
    if (start + bytes > this.#end) throw new RaftFormatError('a term is truncated');
    this.#at += bytes;
    return start;
  }
}

/** Bytes after the term are ignored, because snapshots can be padded. */
export function decodeTerm(bytes: Buffer): Term {
  return new TermReader(bytes).read();
}
