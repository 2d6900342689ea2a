/*
 * A frame in memory: magic u16 = 0x4D51 | length u32 | crc u32 | payload, big-endian.
 */
export const HEADER_BYTES: i32 = 10;
export const MIN_PAYLOAD_BYTES: u32 = 29;
/** As a little-endian load reads it. */
export const MAGIC: u32 = 0x514d;

export function u32At(address: i32): u32 {
  return bswap<u32>(load<u32>(address));
}

export function u64At(address: i32): u64 {
  return bswap<u64>(load<u64>(address));
}

/**
 * Where the field at `at` ends (a u32 length and its bytes), or 0 if that is past `end`. May look at the 4 bytes
 * behind `end`.
 */
export function fieldEnd(at: i32, end: i32): i32 {
  const length = <i64>u32At(at);
  return length > <i64>(end - at - 4) ? 0 : at + 4 + <i32>length;
}

/** Whether the inner lengths of the payload from `at` to `end`, of 29 bytes or more, lie inside it. */
export function parses(at: i32, end: i32): bool {
  at = fieldEnd(at + 17, end);
  if (at == 0) return false;
  at = fieldEnd(at, end);
  if (at == 0 || end - at < 4) return false;
  const fields = <u64>u32At(at) * 2;
  at += 4;
  for (let field: u64 = 0; field < fields; field++) {
    at = fieldEnd(at, end);
    if (at == 0) return false;
  }
  return true;
}
