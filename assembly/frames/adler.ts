const MODULUS: u32 = 65521;
/** The most bytes whose sums fit in 32 bits. A multiple of 16. */
const CHUNK_BYTES: i32 = 5552;

function sumOfLanes(vector: v128): u32 {
  return (
    i32x4.extract_lane(vector, 0) +
    i32x4.extract_lane(vector, 1) +
    i32x4.extract_lane(vector, 2) +
    i32x4.extract_lane(vector, 3)
  );
}

/**
 * Adler-32, 16 bytes at a time. A block adds its bytes to `low`. To `high` it adds 16 times the
 * previous `low`, and its bytes weighted from 16 down to 1.
 */
export function adler32(address: i32, length: i32): u32 {
  const end = address + length;
  let at = address;
  let low: u32 = 1;
  let high: u32 = 0;
  while (at < end) {
    const chunkEnd = min(end, at + CHUNK_BYTES);
    let lows = i32x4.replace_lane(i32x4.splat(0), 0, low);
    let highs = i32x4.splat(0);
    for (; at + 16 <= chunkEnd; at += 16) {
      const front = v128.load8x8_u(at);
      const back = v128.load8x8_u(at, 8);
      const weighted = i32x4.add(
        i32x4.dot_i16x8_s(front, i16x8(16, 15, 14, 13, 12, 11, 10, 9)),
        i32x4.dot_i16x8_s(back, i16x8(8, 7, 6, 5, 4, 3, 2, 1)),
      );
      highs = i32x4.add(highs, i32x4.add(i32x4.shl(lows, 4), weighted));
      lows = i32x4.add(lows, i32x4.extadd_pairwise_i16x8_u(i16x8.add(front, back)));
    }
    low = sumOfLanes(lows);
    high += sumOfLanes(highs);
    for (; at < chunkEnd; at++) {
      low += load<u8>(at);
      high += low;
    }
    low %= MODULUS;
    high %= MODULUS;
  }
  return (high << 16) | low;
}
