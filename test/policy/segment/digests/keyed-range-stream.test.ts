import { expect, test } from 'vitest';
import { KeyedHash } from '../../../../src/format/digest/keyed-hash.js';
import { encodeFrame } from '../../../../src/format/frame/frame.js';
import { rangeStreamFor } from '../../../../src/policy/segment/digests/range-hash.js';
import type {
  DigestedRange,
  RangeRule,
} from '../../../../src/policy/segment/model/digested-range.js';
import { randomFrom } from '../../../helpers/records/random.js';

const KEY = '000102030405060708090a0b0c0d0e0f';
const PLAIN = { rangeRecords: 64, rangeBytes: 2000, mayGrow: true };
const KEYED = { ...PLAIN, key: KEY };

function framesOf(first: number, valueSizes: readonly number[]): Uint8Array[] {
  return valueSizes.map((size, at) => {
    const value = Buffer.alloc(size, at);
    const offset = BigInt(first + at);
    return encodeFrame({ offset, timestamp: 1n, key: null, value, headers: [] });
  });
}

function rangesOf(
  rule: RangeRule,
  first: number,
  frames: readonly Uint8Array[],
  chunkBytes = Infinity,
): DigestedRange[] {
  const stream = rangeStreamFor(rule);
  const bytes = Buffer.concat(frames);
  stream.begin(BigInt(first));
  for (let at = 0; at < bytes.length;) at += stream.push(bytes.subarray(at, at + chunkBytes));
  return stream.finish();
}

test.each([0, 23, 24, 86, 961, 962, 5000])(
  'splits values of %i bytes like a stored inventory',
  (size) => {
    const frames = framesOf(64, Array<number>(192).fill(size));
    const bounds = (rule: RangeRule) =>
      rangesOf(rule, 64, frames).map((range) => ({ ...range, sha256: null }));
    expect(bounds(KEYED)).toEqual(bounds(PLAIN));
  },
);

test.each([1, 2, 3, 4, 5, 6, 7, 8])('digests records of mixed sizes, seed %i', (seed) => {
  const random = randomFrom(seed);
  const first = random(1000);
  const frames = framesOf(
    first,
    Array.from({ length: 300 }, () => random(2 ** random(13))),
  );
  const ranges = rangesOf(KEYED, first, frames);
  let at = 0;
  for (const range of ranges) {
    const bytes = Buffer.concat(frames.slice(at, at + range.records));
    const sha256 = new KeyedHash(KEY).update(bytes).digest();
    expect(range).toMatchObject({ first: BigInt(first + at), bytes: bytes.length, sha256 });
    at += range.records;
  }
  expect(at).toBe(frames.length);
  expect(rangesOf(KEYED, first, frames, 10 + random(500))).toEqual(ranges);

  // A copy that lacks earlier records is comparable from its second range onward.
  const lost = 1 + random(200);
  const later = rangesOf(KEYED, first + lost, frames.slice(lost)).slice(1);
  expect(later).toEqual(ranges.slice(-later.length));
});

test('ends a range at a gap, and is broken by a decreasing offset', () => {
  const stream = rangeStreamFor(KEYED);
  for (const first of [0, 2, 10]) {
    stream.begin(BigInt(first));
    stream.push(Buffer.concat(framesOf(first, [1, 1])));
  }
  expect(stream.finish()).toMatchObject([
    { first: 0n, last: 3n },
    { first: 10n, last: 11n },
  ]);
  expect(stream.isBroken).toBe(false);
  stream.begin(11n);
  expect(stream.isBroken).toBe(true);
});
