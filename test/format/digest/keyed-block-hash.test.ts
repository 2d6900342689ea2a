import { expect, test } from 'vitest';
import { KeyedBlockHash } from '../../../src/format/digest/keyed-block-hash.js';
import { newHashKey } from '../../../src/format/digest/keyed-hash.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

const KEY = '000102030405060708090a0b0c0d0e0f';
const BLOCK = 128 * 1024;
const bytes = Buffer.from(randomBytes(randomFrom(1), 3 * BLOCK + 100));

function digestOf(input: Uint8Array, key = KEY): string {
  const hash = new KeyedBlockHash(key);
  hash.update(input);
  return hash.digest();
}

test.each([333, BLOCK - 1, BLOCK, BLOCK + 1])(
  'gives the same digest for chunks of %i bytes in a reused buffer',
  (size) => {
    const hash = new KeyedBlockHash(KEY);
    const buffer = Buffer.alloc(size);
    for (let at = 0; at < bytes.length; at += size)
      hash.update(buffer.subarray(0, bytes.copy(buffer, 0, at)));
    expect(hash.digest()).toBe(digestOf(bytes));
  },
);

test.each([0, 5, BLOCK, BLOCK + 5])('a copy taken after %i bytes is independent', (length) => {
  const hash = new KeyedBlockHash(KEY);
  hash.update(bytes.subarray(0, length));
  const [unchanged, continued] = [hash.copy(), hash.copy()];
  hash.update(Buffer.alloc(7));
  continued.update(bytes.subarray(length));
  expect([unchanged.digest(), continued.digest()]).toEqual([
    digestOf(bytes.subarray(0, length)),
    digestOf(bytes),
  ]);
});

test.each([0, 5, BLOCK])('adds zeros after %i bytes as an update would', (length) => {
  const head = bytes.subarray(0, length);
  for (const count of [0, 1, BLOCK - 5, BLOCK, 3 * BLOCK - 5, 3 * BLOCK, 3 * BLOCK + 1]) {
    const hash = new KeyedBlockHash(KEY);
    hash.update(head);
    hash.addZeros(count);
    expect(hash.digest()).toBe(digestOf(Buffer.concat([head], length + count)));
  }
});

test('depends on every block, their order, the length and the key', () => {
  const [first, second] = [bytes.subarray(0, BLOCK), bytes.subarray(BLOCK, 2 * BLOCK)];
  const digests = [
    digestOf(bytes),
    digestOf(bytes, newHashKey()),
    digestOf(Buffer.concat([bytes, Buffer.alloc(1)])),
    digestOf(Buffer.concat([second, first, bytes.subarray(2 * BLOCK)])),
    ...[0, BLOCK - 1, BLOCK, 2 * BLOCK + 9, bytes.length - 1].map((at) =>
      digestOf(bytes.with(at, bytes.readUInt8(at) ^ 1)),
    ),
  ];
  expect(new Set(digests).size).toBe(digests.length);
});
