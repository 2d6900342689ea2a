import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { Md5 } from '../../../src/format/digest/md5.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

function reference(bytes: Uint8Array): string {
  return createHash('md5').update(bytes).digest('hex');
}

test('matches the test vectors of RFC 1321, A.5', () => {
  const digestOf = (text: string): string => {
    const md5 = new Md5();
    md5.update(Buffer.from(text));
    return md5.digest();
  };
  expect(['', 'a', 'abc', 'message digest'].map(digestOf)).toEqual([
    'd41d8cd98f00b204e9800998ecf8427e',
    '0cc175b9c0f1b6a831c399e269772661',
    '900150983cd24fb0d6963f7d28e17f72',
    'f96b697d7cb7938d525a2f31aaf161d0',
  ]);
});

test('continues a copy independently of the original', () => {
  const bytes = randomBytes(randomFrom(3), 400);
  const md5 = new Md5();
  md5.update(bytes.subarray(0, 100));
  const copy = md5.copy();
  copy.update(bytes.subarray(100));
  expect(md5.digest()).toBe(reference(bytes.subarray(0, 100)));
  expect(copy.digest()).toBe(reference(bytes));
});
