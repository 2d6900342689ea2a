import { POLYNOMIAL } from '../frame/crc32-combine.js';

/** A bit of a run of bytes; bit 0 is the byte's lowest. */
export interface BitPlace {
  readonly at: number;
  readonly bit: number;
}

/**
 * What flipping one bit does to a payload's checksum depends on nothing but the bytes behind the bit: its
 * syndrome. Each bit's is one step of the checksum's register from that of the bit behind it, so all of
 * them are had in one pass from the end. Yields the bits whose flip changes the checksum by `syndrome`:
 * one at most up to 2^29 bytes.
 */
export function* bitsOfSyndrome(syndrome: number, payloadBytes: number): Generator<BitPlace> {
  const target = syndrome | 0;
  let register = POLYNOMIAL | 0;
  for (let at = payloadBytes - 1; at >= 0; at--) {
    for (let bit = 7; bit >= 0; bit--) {
      if (register === target) yield { at, bit };
      register = (register >>> 1) ^ (POLYNOMIAL & -(register & 1));
    }
  }
}
