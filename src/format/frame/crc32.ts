import { createRequire } from 'node:module';
import { crc32 as zlibCrc32 } from 'node:zlib';

type Crc32 = (bytes: Uint8Array, seed?: number) => number;

/** Input size from which the native addon outweighs its call overhead. */
const LONG_BYTES = 2048;

/**
 * CRC-32 (IEEE, as zlib), unsigned.
 *
 * @param seed checksum of the preceding bytes.
 */
export const crc32: Crc32 = (bytes, seed = 0) =>
  (bytes.length < LONG_BYTES ? zlibCrc32 : (addonCrc32() ?? zlibCrc32))(bytes, seed);

let addon: Crc32 | null | undefined;

/**
 * Loads the optional addon, which is three times as fast as zlib. Returns `null` if it is not
 * installed or fails a self-test.
 */
export function addonCrc32(): Crc32 | null {
  if (addon !== undefined) return addon;
  try {
    const { crc32: candidate } = createRequire(import.meta.url)('@node-rs/crc32') as {
      crc32: Crc32;
    };
    addon = passesSelfTest(candidate) ? candidate : null;
  } catch {
    // The addon is optional, and has no build for some platforms.
    addon = null;
  }
  return addon;
}

function passesSelfTest(candidate: Crc32): boolean {
  const digits = Buffer.from('123456789');
  const long = new Uint8Array(LONG_BYTES).fill(7);
  return (
    candidate(digits) === 0xcbf43926 &&
    candidate(digits.subarray(4), candidate(digits.subarray(0, 4))) === 0xcbf43926 &&
    candidate(long, 1) === zlibCrc32(long, 1)
  );
}
