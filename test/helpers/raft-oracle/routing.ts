/* The oracle's own `phash2`, which routes a key to a range. */
const SHIFTS = [-13, 8, -13, -12, 16, -5, -3, 10, -15];
const hashes = new Map<string | null, number>([
  [null, 29948],
  ['', 147926629],
]);

export function positionOf(key: string | null, bits: number): number {
  const hash = hashes.get(key) ?? lookup2(Buffer.from(String(key), 'latin1'));
  hashes.set(key, hash);
  return hash % 2 ** bits;
}

function lookup2(key: Buffer): number {
  const last = key.length - (key.length % 12);
  const padded = Buffer.concat([key], last + 12);
  padded.writeUInt32LE(padded.readUInt32LE(last + 8) * 256 + key.length, last + 8);
  let [x, y, z] = [0x9e3779b9, 0x9e3779b9, 0x08d12e65];
  for (let at = 0; at <= last; at += 12) {
    const add = (sum: number, word: number) => (sum + padded.readUInt32LE(at + 4 * word)) >>> 0;
    [x, y, z] = [add(x, 0), add(y, 1), add(z, 2)];
    for (const shift of SHIFTS)
      [x, y, z] = [y, z, ((x - y - z) ^ (shift < 0 ? z >>> -shift : z << shift)) >>> 0];
  }
  return z;
}
