import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import fc from 'fast-check';
import { Md5Lanes } from '../../../src/format/digest/md5-lanes.js';
import { Md5 } from '../../../src/format/digest/md5.js';
import { randomBytes, randomFrom } from '../../helpers/records/random.js';

const MIB = 1024 * 1024;

function reference(bytes: Uint8Array): string {
  return createHash('md5').update(bytes).digest('hex');
}

test('instantiates the parallel MD5 module', () => {
  expect(Md5Lanes.create()).not.toBeNull();
});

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

test('hashes all lengths around block boundaries in parallel', () => {
  const bytes = randomBytes(randomFrom(3), 400);
  const digests = Array.from({ length: 400 }, () => new Md5());
  for (const [n, digest] of digests.entries()) {
    digest.update(bytes.subarray(0, n >> 1));
    digest.update(bytes.subarray(n >> 1, n));
  }
  const expected = digests.map((_, n) => reference(bytes.subarray(0, n)));
  expect(digests.map((digest) => digest.copy().digest())).toEqual(expected);
  expect(digests.map((digest) => digest.digest())).toEqual(expected);
});

test('hashes interleaved, copied and abandoned streams with arbitrary chunk sizes', () => {
  const bytes = randomBytes(randomFrom(4), 4 * MIB);
  const sequence = fc.record({
    length: fc.oneof(fc.nat({ max: 300 }), fc.nat({ max: bytes.length })),
    piece: fc.integer({ min: 1000, max: 2 * MIB }),
    copyAt: fc.nat({ max: 4 }),
    isAbandoned: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(sequence, { minLength: 1, maxLength: 20 }), (wanted) => {
      const running = wanted.map((one) => ({ ...one, md5: new Md5(), at: 0, turns: 0 }));
      const copies: [string, string][] = [];
      while (running.some(({ at, length }) => at < length)) {
        for (const one of running) {
          if (one.at === one.length) continue;
          if (one.turns++ === one.copyAt) {
            const copy = one.md5.copy();
            copies.push([copy.copy().digest(), reference(bytes.subarray(0, one.at))]);
            if (one.isAbandoned) one.md5 = copy;
          }
          const next = Math.min(one.at + one.piece, one.length);
          one.md5.update(bytes.subarray(one.at, next));
          one.at = next;
        }
      }
      for (const [found, expected] of copies) expect(found).toBe(expected);
      for (const { md5, length } of running) {
        expect(md5.digest()).toBe(reference(bytes.subarray(0, length)));
      }
    }),
    { numRuns: 25 },
  );
});
