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

/** Folds 300 input vectors into the ring. The spans end where a tap wraps around the ring. */
function foldRound(text: i32): void {
  foldSpan(text, 0, 145);
  foldSpan(text, 145, 183);
  foldSpan(text, 183, 211);
  foldSpan(text, 211, 300);
}

/** Unrolled, because the loop overhead otherwise rivals the work. */
function foldSpan(text: i32, from: i32, to: i32): void {
  let input = text + from * 16;
  let own = RING + from * 16;
  let a = RING + ((from + 89) % 300) * 16;
  let b = RING + ((from + 117) % 300) * 16;
  let c = RING + ((from + 155) % 300) * 16;
  const end = RING + to * 16;
  for (; own + 128 <= end; input += 128, own += 128, a += 128, b += 128, c += 128) {
    inline.always(foldVector(input, own, a, b, c, 0));
    inline.always(foldVector(input, own, a, b, c, 16));
    inline.always(foldVector(input, own, a, b, c, 32));
    inline.always(foldVector(input, own, a, b, c, 48));
    inline.always(foldVector(input, own, a, b, c, 64));
    inline.always(foldVector(input, own, a, b, c, 80));
    inline.always(foldVector(input, own, a, b, c, 96));
    inline.always(foldVector(input, own, a, b, c, 112));
  }
  for (let at = 0; own + at < end; at += 16) inline.always(foldVector(input, own, a, b, c, at));
}

function foldVector(input: i32, own: i32, a: i32, b: i32, c: i32, at: i32): void {
  const front = v128.xor(v128.load(input + at), v128.load(own + at));
  const taps = v128.xor(v128.xor(v128.load(a + at), v128.load(b + at)), v128.load(c + at));
  v128.store(own + at, v128.xor(front, taps));
}
