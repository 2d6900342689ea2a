import * as crypto from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { Md5 } from '../../../src/format/digest/md5.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

const { createHash } = await vi.importActual<typeof crypto>('node:crypto');

vi.mock('node:crypto', async (importActual) => {
  const actual = await importActual<typeof crypto>();
  return {
    ...actual,
    createHash: (algorithm: string) => {
      if (algorithm === 'md5')
        throw new Error('error:0308010C:digital envelope routines::unsupported');
      return actual.createHash(algorithm);
    },
  };
});

test('computes and copies digests when OpenSSL disables MD5 (FIPS)', () => {
  expect(() => crypto.createHash('md5')).toThrow('unsupported');
  const bytes = randomBytes(randomFrom(7), 3_000_000);
  const lengths = [0, 1, 55, 56, 64, 1000, 65_536, 3_000_000];
  const reference = (length: number): string =>
    createHash('md5').update(bytes.subarray(0, length)).digest('hex');
  const startDigest = (length: number): Md5 => {
    const md5 = new Md5();
    md5.update(bytes.subarray(0, length));
    return md5;
  };
  for (const length of lengths) {
    const md5 = startDigest(length);
    expect([md5.copy().digest(), md5.digest()]).toEqual([reference(length), reference(length)]);
  }
});
