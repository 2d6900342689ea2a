import { POLYNOMIAL } from '../frame/crc32-combine.js';

/** A bit of the byte at index `at`. Bit 0 is the least significant. */
export interface BitPlace {
  readonly at: number;
  readonly bit: number;
}

/**
 * Yields the bits whose flip changes a payload's checksum by `syndrome`. There is at most one for
 * payloads up to 2^29 bytes.
 *
 * A bit's syndrome depends only on its distance from the end. Adjacent bits differ by one step of
 * the CRC register, so a single backward pass covers them all.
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
