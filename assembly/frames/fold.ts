import { tableChecksum } from './checksum';
import { RING } from './memory';

/*
 * CRC-32 of long inputs using only XOR, because WebAssembly has no carry-less multiplication.
 *
 * The CRC polynomial divides x^300 + x^155 + x^117 + x^89 + 1. It therefore also divides the 128th
 * power, which is the same polynomial in x^128. So the checksum is unchanged if a 16-byte vector is
 * removed and XORed into the vectors 145, 183, 211 and 300 positions later. Only the last 300
 * vectors then need table lookups.
 */

const ROUND_BYTES: i32 = 300 * 16;

/** CRC-32 of `length` bytes. May read the 16 bytes before `address`. */
export function checksum(address: i32, length: i32): u32 {
  if (length < 2 * ROUND_BYTES) return tableChecksum(address, length);
  const oddBytes = length % ROUND_BYTES;
  const lastRound = address + length - ROUND_BYTES;
  memory.fill(RING, 0, ROUND_BYTES);
  store<u32>(RING, ~tableChecksum(address, oddBytes));
  for (let round = address + oddBytes; round < lastRound; round += ROUND_BYTES) foldRound(round);
  for (let at = 0; at < ROUND_BYTES; at += 16) {
    let vector = v128.xor(v128.load(lastRound + at), v128.load(at, RING));
    if (at < 211 * 16) vector = v128.xor(vector, v128.load(at, RING + 89 * 16));
    if (at < 183 * 16) vector = v128.xor(vector, v128.load(at, RING + 117 * 16));
    if (at < 145 * 16) vector = v128.xor(vector, v128.load(at, RING + 155 * 16));
    v128.store(at, vector, RING);
  }
  // The ring already includes the CRC's initial value, so cancel the one `tableChecksum` adds.
  store<u32>(RING, ~load<u32>(RING));
  return tableChecksum(RING, ROUND_BYTES);
}

/** Folds 300 input vectors into the ring. Slots from `at` onwards belong to the previous round. */
function foldRound(text: i32): void {
  let at = 0;
  for (; at < 145 * 16; at += 16) {
    fold(
      text,
      at,
      v128.load(at, RING + 89 * 16),
      v128.load(at, RING + 117 * 16),
      v128.load(at, RING + 155 * 16),
    );
  }
  for (; at < 183 * 16; at += 16) {
    fold(
      text,
      at,
      v128.load(at, RING + 89 * 16),
      v128.load(at, RING + 117 * 16),
      v128.load(at, RING - 145 * 16),
    );
  }
  for (; at < 211 * 16; at += 16) {
    fold(
      text,
      at,
      v128.load(at, RING + 89 * 16),
      v128.load(at, RING - 183 * 16),
      v128.load(at, RING - 145 * 16),
    );
  }
  for (; at < 300 * 16; at += 16) {
    fold(
      text,
      at,
      v128.load(at, RING - 211 * 16),
      v128.load(at, RING - 183 * 16),
      v128.load(at, RING - 145 * 16),
    );
  }
}

function fold(text: i32, at: i32, a: v128, b: v128, c: v128): void {
  const own = v128.xor(v128.load(text + at), v128.load(at, RING));
  v128.store(at, v128.xor(v128.xor(own, a), v128.xor(b, c)), RING);
}
