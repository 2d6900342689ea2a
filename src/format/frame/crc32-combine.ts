import { itemAt } from '../../basics/lists.js';

/*
 * A CRC-32 is the remainder of a polynomial over GF(2), written with the lowest power in the highest bit.
 * Bytes that follow multiply what came before by x^8 each, so checksums of pieces can be put together and
 * taken apart without another look at the bytes.
 */
export const POLYNOMIAL = 0xedb88320;
/** x^0. */
const ONE = 0x8000_0000;

/** Product of two polynomials, modulo the checksum's. */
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

/** For each of the powers that was needed: its products with the 16 values of each of a checksum's 8 half bytes. */
const products = new Array<DataView | undefined>(4 * 256);

function productsOf(power: number): DataView {
  powers ??= bytePowers();
  const table = new DataView(new ArrayBuffer(8 * 16 * 4));
  for (let n = 0; n < 8 * 16; n++) {
    table.setUint32(n * 4, multiply(itemAt(powers, power), (n & 15) << ((n >> 4) * 4)), true);
  }
  return table;
}

/** The content hash of a file takes one for each record. */
function timesPower(power: number, checksum: number): number {
  const table = (products[power] ??= productsOf(power));
  let product = 0;
  for (let bit = 0; bit < 32; bit += 4) {
    product ^= table.getInt32(bit * 16 + ((checksum >>> bit) & 15) * 4, true);
  }
  return product;
}

/**
 * Checksum of the last `suffixBytes` bytes (0 to 2^32-1) of a text, from the checksums of the text as a
 * whole and of the part in front of them.
 */
export function crc32OfSuffix(wholeChecksum: number, prefix: number, suffixBytes: number): number {
  let shiftedPrefix = prefix | 0;
  for (let row = 0, rest = suffixBytes; rest > 0; row++, rest >>>= 8) {
    const digit = rest & 255;
    if (digit > 0) shiftedPrefix = timesPower(row * 256 + digit, shiftedPrefix);
  }
  return (wholeChecksum ^ shiftedPrefix) >>> 0;
}

/** Checksum of two texts in a row, from those of each: taking a front off and putting it on are the same. */
export function crc32OfBoth(first: number, second: number, secondBytes: number): number {
  return crc32OfSuffix(second, first, secondBytes);
}
