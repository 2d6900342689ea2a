import CRC32 from 'crc-32';

/**
 * Pure JavaScript CRC-32, the reference for the faster implementations.
 * @param seed checksum of the preceding bytes.
 */
export function referenceCrc32(bytes: Uint8Array, seed = 0): number {
  return CRC32.buf(bytes, seed) >>> 0;
}
