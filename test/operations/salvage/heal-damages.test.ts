import { expect, test } from 'vitest';
import { frameAt } from '../../helpers/clusters/log-files.js';
import { salvage } from '../../helpers/operations/salvaging.js';

const frames = Array.from({ length: 9 }, (_, n) => Buffer.from(frameAt(n)));
const whole = Buffer.concat(frames);
const startOf = (n: number): number => Buffer.concat(frames.slice(0, n)).length;
const anyRange = { from: null, to: null };

function damaged(...bits: readonly (readonly [byte: number, bit: number])[]): Buffer {
  const bytes = Buffer.from(whole);
  for (const [byte, bit] of bits) bytes[byte] = (bytes[byte] ?? 0) ^ (1 << bit);
  return bytes;
}

test('corrects and reports records with one flipped bit', async () => {
  const bits = [
    [startOf(0) + 20, 3],
    [startOf(3) + 1, 7],
    [startOf(4) + 4, 0],
    [startOf(8) + 9, 5],
  ] as const;
  const file = damaged(...bits);
  expect((await salvage(file, false, 0n)).findings.healed).toEqual({ count: 0, list: [] });
  const { log, findings } = await salvage(file, false, 0n, anyRange, true);
  expect(log.equals(whole)).toBe(true);
  expect(findings.damaged.count).toBe(0);
  expect(findings.healed).toMatchObject({
    count: 4,
    list: [0, 3, 4, 8].map((offset, n) => ({ offset: BigInt(offset), bit: bits[n]?.[1] })),
  });
});

test('does not correct a record with two flipped bits', async () => {
  const file = damaged([startOf(2) + 20, 3], [startOf(2) + 25, 1], [startOf(6) + 20, 1]);
  const { offsets, findings } = await salvage(file, false, 0n, anyRange, true);
  expect(offsets).toEqual([0, 1, 3, 4, 5, 6, 7, 8]);
  expect(findings).toMatchObject({ damaged: { count: 1 }, healed: { count: 1 } });
});
