import { expect, test } from 'vitest';
import { longestAscent } from '../../../../src/policy/segment/salvage/longest-ascent.js';

test('handles 100,000 runs in worst-case orders', () => {
  const RUNS = 100_000;
  // Descending, ascending blocks in descending order, and alternating.
  const hostile: number[][] = [
    Array.from({ length: RUNS }, (_, n) => RUNS - n),
    Array.from({ length: RUNS }, (_, n) => (n % 316) * 1000 + 316 - Math.floor(n / 316)),
    Array.from({ length: RUNS }, (_, n) => (n % 2 === 0 ? n : 2 * RUNS - n)),
  ];
  const started = process.cpuUsage();
  for (const numbers of hostile) {
    const runs = BigUint64Array.from(numbers, BigInt);
    expect(longestAscent(runs, runs, 0n).length).toBeGreaterThan(0);
  }
  expect(process.cpuUsage(started).user).toBeLessThan(10_000_000);
});
