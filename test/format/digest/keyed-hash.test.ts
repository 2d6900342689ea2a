import { expect, test } from 'vitest';
import { KeyedHash, newHashKey } from '../../../src/format/digest/keyed-hash.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

const KEY = '000102030405060708090a0b0c0d0e0f';
const bytes = randomBytes(randomFrom(1), 1000);
const digestOf = (input: Uint8Array, key = KEY): string =>
  new KeyedHash(key).update(input).digest();

test('matches test case 1 of the GCM specification', () => {
  expect(new KeyedHash('00'.repeat(16)).digest()).toBe('58e2fccefa7e3061367f1d57a4e7455a');
});

test.each([1, 7, 16, 333])('gives the same digest for chunks of %i bytes', (size) => {
  const hash = new KeyedHash(KEY);
  for (let at = 0; at < bytes.length; at += size) hash.update(bytes.subarray(at, at + size));
  expect(hash.digest()).toBe(digestOf(bytes));
});

test('depends on every byte, the length and the key', () => {
  const digests = [
    digestOf(bytes),
    digestOf(Buffer.concat([bytes, Buffer.alloc(1)])),
    digestOf(bytes, newHashKey()),
    ...Array.from(bytes, (byte, at) => digestOf(bytes.with(at, byte ^ 1))),
  ];
  expect(new Set(digests).size).toBe(digests.length);
});
