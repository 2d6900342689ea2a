import { itemAt } from '../../basics/lists.js';

/*
 * A CRC-32 is a polynomial remainder over GF(2), with the lowest power in the highest bit. Each
 * appended byte multiplies the preceding remainder by x^8. Checksums can therefore be combined and
 * split without rereading the data.
 */
export const POLYNOMIAL = 0xedb88320;
/** x^0. */
const ONE = 0x8000_0000;

/** Multiplies two polynomials modulo the CRC polynomial. */
function multiply(a: number, b: number): number {
  let product = 0;
  let multiple = b;
  for (let bit = 31; bit >= 0; bit--) {
    product ^= multiple & -((a >>> bit) & 1);
    multiple = (multiple >>> 1) ^ (POLYNOMIAL & -(multiple & 1));
  }
  return product >>> 0;
}

/** Row r, column n: x to the power of 8 * n * 256^r, the factor for n * 256^r bytes. */
let powers: Uint32Array | null = null;

function bytePowers(): Uint32Array {
  const table = new Uint32Array(4 * 256);
  let unit = ONE >>> 8;
  for (let row = 0; row < 4; row++) {
    let power = ONE;
    for (let n = 0; n < 256; n++) {
      table[row * 256 + n] = power;
      power = multiply(power, unit);
    }
    unit = power;
  }
  return table;
}

/** Lazily built table per power: its products with all 16 values of a checksum's 8 nibbles. */
const products = new Array<DataView | undefined>(4 * 256);

function productsOf(power: number): DataView {
  powers ??= bytePowers();
  const table = new DataView(new ArrayBuffer(8 * 16 * 4));
  for (let n = 0; n < 8 * 16; n++) {
    table.setUint32(n * 4, multiply(itemAt(powers, power), (n & 15) << ((n >> 4) * 4)), true);
  }
  return table;
}

/** Uses lookup tables because a file's content hash calls this for every record. */
function timesPower(power: number, checksum: number): number {
  const table = (products[power] ??= productsOf(power));
  let product = 0;
  for (let bit = 0; bit < 32; bit += 4) {
    product ^= table.getInt32(bit * 16 + ((checksum >>> bit) & 15) * 4, true);
  }
  return product;
}

/**
 * Derives the checksum of the last `suffixBytes` bytes (0 to 2^32-1) of a message from the
 * checksums of the full message and of the prefix.
 */
export function crc32OfSuffix(wholeChecksum: number, prefix: number, suffixBytes: number): number {
  let shiftedPrefix = prefix | 0;
  for (let row = 0, rest = suffixBytes; rest > 0; row++, rest >>>= 8) {
    const digit = rest & 255;
    if (digit > 0) shiftedPrefix = timesPower(row * 256 + digit, shiftedPrefix);
  }
  return (wholeChecksum ^ shiftedPrefix) >>> 0;
}

/** Checksum of two concatenated messages. Adding a prefix is the same XOR as removing it. */
export function crc32OfBoth(first: number, second: number, secondBytes: number): number {
  return crc32OfSuffix(second, first, secondBytes);
}
