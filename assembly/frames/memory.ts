/*
 * The kernel's memory layout, in bytes. src/format/kernel/wasm-kernel.ts duplicates the addresses
 * of ENTRIES and the window.
 */

/** 16 tables of 256 u32: table k has the remainder of each byte followed by k zero bytes. */
export const REMAINDERS: i32 = 0;
/** 16 bytes of 0x00, then 16 of 0xff. A load at index r masks all but the last r bytes. */
export const MASKS: i32 = 16384;
/** 16 u32. Entry r is the CRC state that becomes 0xffffffff after 16 - r zero bytes. */
export const INITIALS: i32 = 16416;
/** Scratch block for the first `length % 16` bytes of a payload. */
export const ODD_BLOCK: i32 = 16480;
/** The 300 vectors that a long input is folded into. */
export const RING: i32 = 16512;
/** Saved headers for a bulk checksum of up to 2048 frames: 16 bytes and an address each. */
export const HEADERS: i32 = 24576;
export const HEADERS_END: i32 = 65536;
/** Up to 2048 index entries of 16 bytes. The window follows. */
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
  // Derive each table from the previous table by appending a zero byte.
  for (let at = REMAINDERS; at < REMAINDERS + 15 * 1024; at += 4) {
    const remainder = load<u32>(at);
    store<u32>(at, (remainder >>> 8) ^ load<u32>(REMAINDERS + (remainder & 255) * 4), 1024);
  }
  for (let byte = 0; byte < 16; byte++) store<u8>(MASKS + byte, 255, 16);
  // Run the CRC backwards one zero byte at a time. The state's top byte identifies the table entry
  // to undo.
  let initial: u32 = 0xffffffff;
  for (let r = 15; r >= 0; r--) {
    let byte = 255;
    while (load<u8>(REMAINDERS + byte * 4, 3) != initial >>> 24) byte--;
    initial = ((initial ^ load<u32>(REMAINDERS + byte * 4)) << 8) | byte;
    store<u32>(INITIALS + r * 4, initial);
  }
}
