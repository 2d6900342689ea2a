/*
 * Members encode one entry differently: map keys can be in any order, and atoms, integers and the
 * empty list have several encodings.
 * This hash depends only on the term. It allocates nothing, because it runs for every entry.
 */
import { RaftFormatError, TAG, TermReader } from './term.js';

const MAX_DEPTH = 64;
/** The seed for negative integers. */
const NEGATIVE = 0x5bd1e995;

/** The entry that is being hashed, and the position in it. */
let bytes: Buffer = Buffer.alloc(0);
let at = 0;

/** A 32-bit hash. An entry that cannot be parsed is hashed as bytes. */
export function entryHash(entry: Buffer): number {
  try {
    const isCompressed = entry[1] === TAG.compressed;
    bytes = isCompressed ? new TermReader(entry).bytes : entry;
    at = isCompressed ? 0 : 1;
    return hashTerm(0);
  } catch (error) {
    if (!(error instanceof RaftFormatError)) throw error;
    [bytes, at] = [entry, 0];
    return hashBytes(0, entry.length);
  }
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e3779b1);
  return product ^ (product >>> 15);
}

function byte(): number {
  if (at >= bytes.length) throw new RaftFormatError('a term is truncated');
  return bytes[at++] as number;
}

function uint(length: number): number {
  if (at + length > bytes.length) throw new RaftFormatError('a term is truncated');
  let value = 0;
  for (const end = at + length; at < end; at++) value = value * 256 + (bytes[at] as number);
  return value;
}

function hashBytes(seed: number, length: number): number {
  const data = bytes;
  const end = at + length;
  if (end > data.length) throw new RaftFormatError('a term is truncated');
  let hash = mix(seed, length);
  for (let n = at; n < end; n++) hash = Math.imul(hash ^ (data[n] as number), 0x01000193);
  at = end;
  return mix(hash, 0);
}

function hashItems(seed: number, count: number, depth: number): number {
  let hash = seed;
  for (let n = 0; n < count; n++) hash = mix(hash, hashTerm(depth + 1));
  return hash;
}

function hashTerm(depth: number): number {
  if (depth > MAX_DEPTH) throw new RaftFormatError('a term is nested too deeply');
  const tag = byte();
  switch (tag) {
    case TAG.smallAtom:
    case TAG.smallLatin1Atom:
      return hashBytes(TAG.atom, byte());
    case TAG.atom:
    case TAG.latin1Atom:
      return hashBytes(TAG.atom, uint(2));
    case TAG.smallTuple:
      return hashItems(TAG.tuple, byte(), depth);
    case TAG.tuple:
      return hashItems(tag, uint(4), depth);
    case TAG.list: {
      const length = uint(4);
      return length === 0 ? hashTerm(depth + 1) : hashItems(tag, length + 1, depth);
    }
    case TAG.byte:
      return mix(TAG.integer, byte());
    case TAG.integer: {
      const value = uint(4) | 0;
      return mix(value < 0 ? NEGATIVE : TAG.integer, Math.abs(value));
    }
    case TAG.bigInteger:
      return hashBigInteger(byte());
    case TAG.map: {
      let sum = 0;
      for (let pairs = uint(4); pairs > 0; pairs--) sum = (sum + hashItems(tag, 2, depth)) | 0;
      return mix(tag, sum);
    }
    case TAG.pid:
      return hashBytes(hashTerm(depth + 1), 12);
    case TAG.reference: {
      const words = uint(2);
      return hashBytes(hashTerm(depth + 1), 4 + 4 * words);
    }
    default:
      return hashBytes(tag, scalarBytes(tag));
  }
}

/** Skips zero digits beyond the first 32 bits, so that the width does not matter. */
function hashBigInteger(digits: number): number {
  let hash: number = byte() === 0 ? TAG.integer : NEGATIVE;
  let low = 0;
  for (let n = 0; n < digits; n++) {
    const digit = byte();
    if (n < 4) low |= digit << (8 * n);
    else if (digit !== 0) hash = mix(hash, (n << 8) | digit);
  }
  return mix(hash, low);
}

function scalarBytes(tag: number): number {
  switch (tag) {
    case TAG.binary:
      return uint(4);
    case TAG.nil:
      return 0;
    case TAG.byteList:
      return uint(2);
    case TAG.float:
      return 8;
    default:
      throw new RaftFormatError('an Erlang term has an unsupported type');
  }
}

const CHUNK_ENTRIES = 4096;

/** Remembers the hash at each index of one group, so that entries with equal checksums are hashed once. */
export class HashCache {
  /** Pairs of checksum and hash. */
  readonly #chunks = new Map<number, Int32Array>();

  hashOf(index: number, entry: Buffer, checksum: number): number {
    const key = Math.floor(index / CHUNK_ENTRIES);
    let chunk = this.#chunks.get(key);
    if (!chunk) this.#chunks.set(key, (chunk = new Int32Array(2 * CHUNK_ENTRIES)));
    const at = 2 * (index % CHUNK_ENTRIES);
    if (checksum === 0 || chunk[at] !== (checksum | 0)) {
      chunk[at] = checksum;
      chunk[at + 1] = entryHash(entry);
    }
    return chunk[at + 1] as number;
  }
}
