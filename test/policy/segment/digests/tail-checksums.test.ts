import { expect, test } from 'vitest';
import { TailChecksums } from '../../../../src/policy/segment/digests/tail-checksums.js';

const TAIL_RECORDS = 32_768;
const RANGE_RECORDS = 4096;
const crcOf = (offset: number): number => 0xffff_ffff - offset;

test.each([1, 8, 9, 19])('attaches the checksums of the last records of %i ranges', (length) => {
  const tail = new TailChecksums();
  for (let offset = 0; offset < length * RANGE_RECORDS; offset++) tail.add(crcOf(offset));
  const ranges = Array.from({ length }, (_, at) => ({
    first: BigInt(at * RANGE_RECORDS),
    last: BigInt((at + 1) * RANGE_RECORDS - 1),
    records: RANGE_RECORDS,
    bytes: 0,
    sha256: '',
  }));
  const expected = ranges.map(({ first }, at) => {
    if (at < length - TAIL_RECORDS / RANGE_RECORDS) return undefined;
    const bytes = Buffer.alloc(4 * RANGE_RECORDS);
    for (let n = 0; n < RANGE_RECORDS; n++) bytes.writeUInt32BE(crcOf(Number(first) + n), 4 * n);
    return bytes.toString('base64');
  });
  expect(tail.attachTo(ranges).map(({ checksums }) => checksums)).toEqual(expected);
});
