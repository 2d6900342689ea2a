/*
 * A frame in memory: magic u16 = 0x4D51 | length u32 | crc u32 | payload, big-endian.
 */
export const HEADER_BYTES: i32 = 10;
export const MIN_PAYLOAD_BYTES: u32 = 29;
/** Byte-swapped for little-endian loads. */
export const MAGIC: u32 = 0x514d;

/** The length of `malachi-expires-at-ms`, the name of an expiry stamp. */
export const STAMP_NAME_BYTES: i32 = 21;

/** Set once a header name has the length of a stamp's. The host resets it, and counts the stamps only if it is set. */
export let mayHaveStamps: i32 = 0;

/** Notes the header name whose length field is at `at`, and which ends at `end`. */
export function noteHeaderName(at: i32, end: i32): void {
  if (end - at == 4 + STAMP_NAME_BYTES) mayHaveStamps = 1;
}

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
  let headers = u32At(at);
  for (at += 4; headers > 0; headers--) {
    const nameEnd = fieldEnd(at, end);
    if (nameEnd == 0) return false;
    noteHeaderName(at, nameEnd);
    at = fieldEnd(nameEnd, end);
    if (at == 0) return false;
  }
  return true;
}
