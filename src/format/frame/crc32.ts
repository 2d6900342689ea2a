import { createRequire } from 'node:module';
import * as zlib from 'node:zlib';

type Crc32 = (bytes: Uint8Array, seed?: number) => number;

/**
 * CRC-32 by a library in plain JavaScript, which every faster way is held against.
 *
 * @param seed the checksum of the bytes before these, to go on from.
 */
export const referenceCrc32: Crc32 = (bytes, seed = 0) => reference().buf(bytes, seed) >>> 0;

/** Whether the platform brings a CRC-32 of its own: Node has since 20.15 and 22.2, and 21 never had. */
export const hasNativeCrc32 = typeof (zlib as Partial<typeof zlib>).crc32 === 'function';

/** The way that is there on every platform, and the least work a call for short pieces. */
const plainCrc32: Crc32 = hasNativeCrc32
  ? (bytes, seed = 0) => zlib.crc32(bytes, seed)
  : referenceCrc32;

/** From so many bytes on a call of the native addon is worth it. */
const LONG_BYTES = 2048;

/**
 * CRC-32 (IEEE, as zlib), unsigned.
 *
 * @param seed the checksum of the bytes before these, to go on from.
 */
export const crc32: Crc32 = (bytes, seed = 0) =>
  (bytes.length < LONG_BYTES ? plainCrc32 : (addonCrc32() ?? plainCrc32))(bytes, seed);

let addon: Crc32 | null | undefined;

/** The optional addon, which takes a third of zlib's time; `null` where it is not installed or answers wrongly. */
export function addonCrc32(): Crc32 | null {
  if (addon !== undefined) return addon;
  try {
    const { crc32: candidate } = createRequire(import.meta.url)('@node-rs/crc32') as {
      crc32: Crc32;
    };
    addon = isRight(candidate) ? candidate : null;
  } catch {
    addon = null;
  }
  return addon;
}

function isRight(candidate: Crc32): boolean {
  const digits = Buffer.from('123456789');
  const long = new Uint8Array(LONG_BYTES).fill(7);
  return (
    candidate(digits) === 0xcbf43926 &&
    candidate(digits.subarray(4), candidate(digits.subarray(0, 4))) === 0xcbf43926 &&
    candidate(long, 1) === plainCrc32(long, 1)
  );
}

interface Crc32Library {
  /** Answers a signed number. */
  buf(bytes: Uint8Array, seed: number): number;
}

let library: Crc32Library | null = null;

/** Loaded when it is first needed, which is never where zlib has a CRC-32. */
function reference(): Crc32Library {
  library ??= createRequire(import.meta.url)('crc-32') as Crc32Library;
  return library;
}
