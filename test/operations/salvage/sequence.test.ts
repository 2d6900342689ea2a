import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { encodeFrame } from '../../../src/format/frame/frame.js';
import { frameAt, framesOf, recordAt } from '../../helpers/clusters/log-files.js';
import { leftOut, salvage } from '../../helpers/operations/salvaging.js';

const log = (...offsets: number[]): Buffer =>
  Buffer.concat(offsets.map((offset) => frameAt(offset)));
const zeroed = Buffer.alloc(30);

describe('keeps the longest ascending run of records', () => {
  test.each<[string, number[], number[], [number, string][]]>([
    ['one offset that is too high', [0, 99, 1, 2], [0, 1, 2], [[99, 'not_below_next']]],
    [
      'a tie, resolved by the fewest missing offsets',
      [0, 5000, 5001, 5002, 2, 3, 4],
      [0, 2, 3, 4],
      [5000, 5001, 5002].map((offset) => [offset, 'not_below_next']),
    ],
    ['an old version later in the file', [0, 1, 2, 1, 3], [0, 1, 2, 3], [[1, 'not_above_last']]],
  ])('%s', async (_, offsets, expected, others) => {
    for (const base of [0n, null]) {
      const salvaged = await salvage(log(...offsets), false, base);
      expect(salvaged.offsets).toEqual(expected);
      expect(leftOut(salvaged)).toEqual(others);
      expect((await salvage(log(...offsets), true, base)).offsets).toEqual(offsets);
    }
  });

  test('when a record with a zeroed header embeds frames', async () => {
    const host = Buffer.from(encodeFrame(recordAt(1, framesOf(70, 73))));
    host.fill(0, 0, 30);
    const salvaged = await salvage(Buffer.concat([framesOf(0, 1), host, framesOf(2, 9)]));
    expect(salvaged.offsets).toEqual([0, 2, 3, 4, 5, 6, 7, 8]);
    expect(leftOut(salvaged).map(([offset]) => offset)).toEqual([70, 71, 72]);
    expect(salvaged.findings.missing.list).toEqual([{ first: 1n, last: 1n }]);
  });

  test.each([10, 30])(
    'when embedded frames have the offsets of the following records (%i bytes zeroed)',
    async (zeros) => {
      const mirrored = Buffer.concat(
        [2, 3, 4].map((offset) => frameAt(offset, Buffer.from('old'))),
      );
      const host = Buffer.from(encodeFrame(recordAt(1, mirrored)));
      host.fill(0, 0, zeros);
      const salvaged = await salvage(Buffer.concat([framesOf(0, 1), host, framesOf(2, 5)]));
      expect(salvaged.log).toEqual(Buffer.concat([framesOf(0, 1), framesOf(2, 5)]));
      expect(leftOut(salvaged)).toEqual(
        [2, 3, 4].map((offset) => [offset, 'inside_damaged_record']),
      );
    },
  );

  test('prefers the valid prefix to frames found after corruption', async () => {
    const old = Buffer.from('an older version');
    const stale = Buffer.concat([1, 2, 3, 4, 5, 6].map((offset) => frameAt(offset, old)));
    const file = Buffer.concat([framesOf(0, 3), zeroed, stale]);
    const { log: written, offsets } = await salvage(file, false, 0n);
    expect(offsets).toEqual([0, 1, 2, 3, 4, 5, 6]);
    expect(written.subarray(0, framesOf(0, 3).length)).toEqual(framesOf(0, 3));
  });

  test('prefers the valid prefix to a longer run of too-high offsets in an earlier file', async () => {
    const salvaged = await salvage([
      [0, Buffer.concat([framesOf(0, 3), zeroed, framesOf(500, 530)])],
      [10, framesOf(10, 14)],
    ]);
    expect(salvaged.offsets).toEqual([0, 1, 2, 10, 11, 12, 13]);
    expect(salvaged.findings.outOfSequence.count).toBe(30);
    expect(salvaged.findings.missing.list).toEqual([{ first: 3n, last: 9n }]);
  });

  test('uses frames found after corruption to fill the gap before the next file', async () => {
    const salvaged = await salvage([
      [0, Buffer.concat([framesOf(0, 3), zeroed, framesOf(5, 12)])],
      [10, framesOf(10, 14)],
    ]);
    expect(salvaged.offsets).toEqual([0, 1, 2, 5, 6, 7, 8, 9, 10, 11, 12, 13]);
    expect(leftOut(salvaged)).toEqual([
      [10, 'not_below_next'],
      [11, 'not_below_next'],
    ]);
    expect(salvaged.findings.damaged.list).toMatchObject([
      { path: expect.stringMatching(/0{20}\.log$/) as string, bytes: zeroed.length },
    ]);
  });
});

describe('an exported range with inclusive bounds', () => {
  const damaged = Buffer.concat([framesOf(0, 5), zeroed, framesOf(6, 10)]);
  const missing = async (from: bigint | null, to: bigint | null, base: bigint | null = 0n) => {
    const { offsets, findings } = await salvage(damaged, false, base, { from, to });
    return [offsets, findings.missing.list.map(({ first, last }) => [Number(first), Number(last)])];
  };

  test('contains the requested records and reports absent ones as missing', async () => {
    expect(await missing(1n, 3n)).toEqual([[1, 2, 3], []]);
    expect(await missing(3n, 7n)).toEqual([[3, 4, 6, 7], [[5, 5]]]);
    expect(await missing(9n, 12n)).toEqual([[9], [[10, 12]]]);
    expect(await missing(20n, 22n)).toEqual([[], [[20, 22]]]);
    expect(await missing(20n, 22n, null)).toEqual([[], [[20, 22]]]);
    expect(await missing(8n, null)).toEqual([[8, 9], []]);
    expect(await missing(null, 1n)).toEqual([[0, 1], []]);
  });

  test('can span several files', async () => {
    const { offsets, log: written } = await salvage(
      [
        [0, framesOf(0, 5)],
        [5, framesOf(5, 8)],
        [8, framesOf(8, 12)],
      ],
      false,
      null,
      { from: 3n, to: 9n },
    );
    expect(offsets).toEqual([3, 4, 5, 6, 7, 8, 9]);
    expect(written).toEqual(framesOf(3, 10));
  });

  test('does not report frames outside the range', async () => {
    const salvaged = await salvage(log(0, 99, 1, 2), false, 0n, { from: 1n, to: 2n });
    expect(leftOut(salvaged)).toEqual([]);
    expect((await salvage(log(0, 99, 1, 2), true, 0n, { from: 1n, to: 2n })).offsets).toEqual([
      1, 2,
    ]);
  });
});

test('keeps or reports every frame and outputs ascending offsets for any input order', async () => {
  const offsets = fc.array(fc.integer({ min: 0, max: 12 }), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(offsets, fc.constantFrom(0n, null), async (order, base) => {
      const salvaged = await salvage(log(...order), false, base);
      expect(salvaged.offsets).toEqual([...new Set(salvaged.offsets)].sort((a, b) => a - b));
      const all = [...salvaged.offsets, ...leftOut(salvaged).map(([offset]) => offset)];
      expect(all.sort((a, b) => a - b)).toEqual(order.toSorted((a, b) => a - b));
      // The prefix whose offsets match their positions is always kept.
      const chain = order.findIndex((offset, at) => offset !== at);
      const certain = base === null ? 0 : chain === -1 ? order.length : chain;
      expect(salvaged.offsets.slice(0, certain)).toEqual(order.slice(0, certain));
    }),
  );
});

test('handles the maximum offset at any position', async () => {
  const max = encodeFrame({ ...recordAt(0, 'last'), offset: 2n ** 64n - 1n });
  const front = await salvage(Buffer.concat([max, framesOf(0, 3)]), false, 0n);
  expect(front.offsets).toEqual([0, 1, 2]);
  const following = await salvage(Buffer.concat([framesOf(0, 3), max]), false, 0n);
  expect(following.findings).toMatchObject({ records: 4, missing: { offsets: 2n ** 64n - 4n } });
  const alone = await salvage([[0, max]], false, null, {
    from: 2n ** 64n - 1n,
    to: 2n ** 64n - 1n,
  });
  expect(alone.findings).toMatchObject({ records: 1, missing: { offsets: 0n } });
});

test('salvages 10,000 frames in worst-case order quickly', async () => {
  const order = Array.from(
    { length: 10_000 },
    (_, n) => (n % 100) * 1000 + 100 - Math.floor(n / 100),
  );
  const started = process.cpuUsage();
  const { offsets, findings } = await salvage(log(...order), false, 0n);
  expect(process.cpuUsage(started).user).toBeLessThan(5_000_000);
  expect(offsets.length + findings.outOfSequence.count).toBe(10_000);
  expect(findings.outOfSequence.list).toHaveLength(1000);
});
