import { INITIALS, MASKS, ODD_BLOCK, REMAINDERS } from './memory';

/** Looks up the CRC remainder of a byte followed by `zeros` zero bytes. */
function remainder(byteTimes4: u32, zeros: i32): u32 {
  return load<u32>(REMAINDERS + zeros * 1024 + byteTimes4);
}

/**
 * Table-driven CRC-32, 16 bytes at a time. May read the 16 bytes before `address`.
 *
 * The first `length % 16` bytes form a zero-padded block, and the initial value compensates for the
 * padding, so no byte-wise loop is needed. Half of each block is loaded byte by byte and half is
 * shifted out of words, to keep both the CPU's load and arithmetic units busy.
 */
export function tableChecksum(address: i32, length: i32): u32 {
  const end = address + length;
  const odd = length & 15;
  let next = address + odd;
  let crc = load<u32>(INITIALS + odd * 4);
  let block = ODD_BLOCK;
  v128.store(block, v128.and(v128.load(MASKS + odd), v128.load(next - 16)));
  do {
    const front = crc ^ load<u32>(block);
    const word = load<u32>(block, 4);
    crc =
      remainder((<u32>load<u8>(block, 8)) << 2, 7) ^
      remainder((<u32>load<u8>(block, 9)) << 2, 6) ^
      remainder((<u32>load<u8>(block, 10)) << 2, 5) ^
      remainder((<u32>load<u8>(block, 11)) << 2, 4) ^
      remainder((<u32>load<u8>(block, 12)) << 2, 3) ^
      remainder((<u32>load<u8>(block, 13)) << 2, 2) ^
      remainder((<u32>load<u8>(block, 14)) << 2, 1) ^
      remainder((<u32>load<u8>(block, 15)) << 2, 0) ^
      remainder((word << 2) & 0x3fc, 11) ^
      remainder((word >>> 6) & 0x3fc, 10) ^
      remainder((word >>> 14) & 0x3fc, 9) ^
      remainder((word >>> 22) & 0x3fc, 8) ^
      // These four lookups depend on the previous block, so they come last.
      (remainder((front << 2) & 0x3fc, 15) ^
        remainder((front >>> 6) & 0x3fc, 14) ^
        (remainder((front >>> 14) & 0x3fc, 13) ^ remainder((front >>> 22) & 0x3fc, 12)));
    block = next;
    next += 16;
  } while (block < end);
  return ~crc;
}
