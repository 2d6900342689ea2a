/*
 * A frame in memory: magic u16 = 0x4D51 | length u32 | crc u32 | payload, big-endian.
 */
export const HEADER_BYTES: i32 = 10;
export const MIN_PAYLOAD_BYTES: u32 = 29;
/** Byte-swapped for little-endian loads. */
export const MAGIC: u32 = 0x514d;

export function u32At(address: i32): u32 {
  return bswap<u32>(load<u32>(address));
}

export function u64At(address: i32): u64 {
  return bswap<u64>(load<u64>(address));
}

/**
 * Returns the end of the u32-length-prefixed field at `at`, or 0 if it extends past `end`. May read
 * 4 bytes past `end`.
 */
export function fieldEnd(at: i32, end: i32): i32 {
  const length = <i64>u32At(at);
  return length > <i64>(end - at - 4) ? 0 : at + 4 + <i32>length;
}

/** Whether all fields fit in the payload `[at, end)`, which must be at least 29 bytes long. */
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
