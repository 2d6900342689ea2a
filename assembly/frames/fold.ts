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

/** Unrolled with constant offsets, because the loop overhead otherwise rivals the work. */
function foldSpan(text: i32, from: i32, to: i32): void {
  let own = from * 16;
  let a = ((from + 89) % 300) * 16;
  let b = ((from + 117) % 300) * 16;
  let c = ((from + 155) % 300) * 16;
  let input = text + own;
  const end = to * 16;
  for (; own + 128 <= end; own += 128, input += 128, a += 128, b += 128, c += 128) {
    v128.store(
      own,
      xor5(
        v128.load(input, 0),
        v128.load(own, RING + 0),
        v128.load(a, RING + 0),
        v128.load(b, RING + 0),
        v128.load(c, RING + 0),
      ),
      RING + 0,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 16),
        v128.load(own, RING + 16),
        v128.load(a, RING + 16),
        v128.load(b, RING + 16),
        v128.load(c, RING + 16),
      ),
      RING + 16,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 32),
        v128.load(own, RING + 32),
        v128.load(a, RING + 32),
        v128.load(b, RING + 32),
        v128.load(c, RING + 32),
      ),
      RING + 32,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 48),
        v128.load(own, RING + 48),
        v128.load(a, RING + 48),
        v128.load(b, RING + 48),
        v128.load(c, RING + 48),
      ),
      RING + 48,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 64),
        v128.load(own, RING + 64),
        v128.load(a, RING + 64),
        v128.load(b, RING + 64),
        v128.load(c, RING + 64),
      ),
      RING + 64,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 80),
        v128.load(own, RING + 80),
        v128.load(a, RING + 80),
        v128.load(b, RING + 80),
        v128.load(c, RING + 80),
      ),
      RING + 80,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 96),
        v128.load(own, RING + 96),
        v128.load(a, RING + 96),
        v128.load(b, RING + 96),
        v128.load(c, RING + 96),
      ),
      RING + 96,
    );
    v128.store(
      own,
      xor5(
        v128.load(input, 112),
        v128.load(own, RING + 112),
        v128.load(a, RING + 112),
        v128.load(b, RING + 112),
        v128.load(c, RING + 112),
      ),
      RING + 112,
    );
  }
  for (; own < end; own += 16, input += 16, a += 16, b += 16, c += 16) {
    v128.store(
      own,
      xor5(
        v128.load(input),
        v128.load(own, RING),
        v128.load(a, RING),
        v128.load(b, RING),
        v128.load(c, RING),
      ),
      RING,
    );
  }
}

function xor5(a: v128, b: v128, c: v128, d: v128, e: v128): v128 {
  return v128.xor(v128.xor(v128.xor(a, b), v128.xor(c, d)), e);
}
