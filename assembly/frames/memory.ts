/*
 * Where things lie in the kernel's memory, in bytes. src/format/kernel/wasm-kernel.ts knows ENTRIES and the window.
 */

/** 16 tables of 256 u32: table k has the remainder of each byte followed by k zero bytes. */
export const REMAINDERS: i32 = 0;
/** 16 zero bytes and 16 of ones: from byte r on, a mask that keeps the last r bytes of 16. */
export const MASKS: i32 = 16384;
/** 16 u32: what becomes the checksum's initial ones after 16 - r zero bytes. */
export const INITIALS: i32 = 16416;
/** A block of 16 bytes that is made of a payload's odd ones. */
export const ODD_BLOCK: i32 = 16480;
/** The 300 vectors that a long text is folded into. */
export const RING: i32 = 16512;
/** Of up to 2048 frames that are checked together: 16 bytes behind the magic, and their address. */
export const HEADERS: i32 = 24576;
export const HEADERS_END: i32 = 65536;
/** Up to 2048 sidecar entries of 16 bytes; then the window. */
export const ENTRIES: i32 = 65536;
export const ENTRIES_END: i32 = 98304;

export function prepare(): void {
  for (let byte = 0; byte < 256; byte++) {
    let remainder: u32 = byte;
    for (let bit = 0; bit < 8; bit++) {
      remainder = (remainder >>> 1) ^ (0xedb88320 & (0 - (remainder & 1)));
    }
    store<u32>(REMAINDERS + byte * 4, remainder);
  }
  // Each table from the one before: one more zero byte.
  for (let at = REMAINDERS; at < REMAINDERS + 15 * 1024; at += 4) {
    const remainder = load<u32>(at);
    store<u32>(at, (remainder >>> 8) ^ load<u32>(REMAINDERS + (remainder & 255) * 4), 1024);
  }
  for (let byte = 0; byte < 16; byte++) store<u8>(MASKS + byte, 255, 16);
  // Each initial value is the one before less a zero byte, which put the remainder with the same top byte
  // over the rest.
  let initial: u32 = 0xffffffff;
  for (let r = 15; r >= 0; r--) {
    let byte = 255;
    while (load<u8>(REMAINDERS + byte * 4, 3) != initial >>> 24) byte--;
    initial = ((initial ^ load<u32>(REMAINDERS + byte * 4)) << 8) | byte;
    store<u32>(INITIALS + r * 4, initial);
  }
}
