/* Malachi routes a record by Erlang's `phash2` of its key, which is Bob Jenkins' 1996 hash. */
import { itemAt } from '../../basics/lists.js';

const GOLDEN_RATIO = 0x9e3779b9;
const BINARY_SEED = 0x08d12e65;
/** The hash of the atom `nil`. */
const NO_KEY = 29948;
const BLOCK_BYTES = 12;
/** The shifts of three rounds: right, left and right. */
const ROUNDS = [
  [13, 8, 13],
  [12, 16, 5],
  [3, 10, 15],
] as const;

/** Returns a key's position in a key space of `2 ** bits` positions. `null` is the absent key. */
export function keyPosition(key: Uint8Array | null, bits: number): number {
  return hashKey(key) % 2 ** bits;
}

function hashKey(key: Uint8Array | null): number {
  if (key === null) return NO_KEY;
  if (key.length === 0) return BINARY_SEED;
  let a = GOLDEN_RATIO;
  let b = GOLDEN_RATIO;
  let c = BINARY_SEED;
  for (let at = 0; at <= key.length; at += BLOCK_BYTES) {
    const third = wordAt(key, at + 8);
    a = (a + wordAt(key, at)) | 0;
    b = (b + wordAt(key, at + 4)) | 0;
    c = (c + (at + BLOCK_BYTES > key.length ? (third << 8) + key.length : third)) | 0;
    for (const [forA, forB, forC] of ROUNDS) {
      a = (a - b - c) ^ (c >>> forA);
      b = (b - c - a) ^ (a << forB);
      c = (c - a - b) ^ (b >>> forC);
    }
  }
  return c >>> 0;
}

/** Reads a little-endian word, padded with zeros. */
function wordAt(bytes: Uint8Array, at: number): number {
  let word = 0;
  for (let n = Math.min(at + 4, bytes.length) - 1; n >= at; n--)
    word = (word << 8) | itemAt(bytes, n);
  return word;
}
