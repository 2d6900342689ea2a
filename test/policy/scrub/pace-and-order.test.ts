import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NameList } from '../../../src/policy/scrub/name-list.js';
import { surelyDue, FileQueue, type QueuedFile } from '../../../src/policy/scrub/order.js';
import { LEAST_RATE, MAX_READ_BYTES, RateLimiter } from '../../../src/policy/scrub/rate-limiter.js';

test('stays within 5% of the rate limit, with reads of at most 1 MiB', async () => {
  const rates = fc.integer({ min: LEAST_RATE, max: 2 ** 31 });
  const gaps = fc.array(fc.double({ min: 0, max: 60, noNaN: true }), { minLength: 1 });
  await fc.assert(
    fc.property(rates, gaps, (rate, lateness) => {
      const pace = new RateLimiter(rate);
      expect(pace.pieceBytes).toBeLessThanOrEqual(MAX_READ_BYTES);
      const reads: { at: number; bytes: number }[] = [];
      let now = 0;
      for (let n = 0; n < 400; n++) {
        // Simulate timer delay and read latency.
        now += pace.waitMs(now) + (lateness[n % lateness.length] ?? 0);
        pace.take(pace.pieceBytes, now);
        reads.push({ at: now, bytes: pace.pieceBytes });
      }
      let from = 0;
      let inSecond = 0;
      for (const { at, bytes } of reads) {
        inSecond += bytes;
        while ((reads[from]?.at ?? 0) <= at - 1000) inSecond -= reads[from++]?.bytes ?? 0;
        expect(inSecond).toBeLessThanOrEqual(rate * 1.05 + 1);
      }
      if (Math.max(...lateness) === 0) {
        const spentMs = (reads.at(-1)?.at ?? 0) - (reads[0]?.at ?? 0);
        expect(((reads.length * pace.pieceBytes) / spentMs) * 1000).toBeGreaterThan(rate * 0.95);
      }
    }),
  );
});

const files = fc.array(
  fc.record({
    suspect: fc.boolean(),
    turn: fc.nat(50),
    tie: fc.nat(3),
    copy: fc.nat(3),
    baseOffset: fc.bigInt(0n, 2n ** 64n - 1n),
  }),
  { maxLength: 200 },
);

function comesFirst(a: QueuedFile, b: QueuedFile): number {
  const order = (file: QueuedFile) => [file.suspect ? -1 : file.turn, file.tie, file.copy];
  const difference = order(a).map((part, at) => part - (order(b)[at] ?? 0));
  return difference.find((part) => part !== 0) ?? (a.baseOffset < b.baseOffset ? -1 : 1);
}

test('orders files as suspect, never checked, then least recently checked', async () => {
  await fc.assert(
    fc.property(files, fc.array(fc.boolean()), (all, takes) => {
      const waiting = new FileQueue();
      const expected: QueuedFile[] = [];
      const takeOne = (): void => {
        const first = expected.sort(comesFirst).shift();
        const found = waiting.first();
        expect(found && { ...found, turn: 0 }).toEqual(first ? { ...first, turn: 0 } : null);
        if (found?.suspect === false) expect(found.turn).toBe(first?.turn);
        if (found) waiting.removeFirst();
      };
      for (const [at, file] of all.entries()) {
        waiting.add(file);
        expected.push(file);
        if (takes[at] === true) takeOne();
      }
      while (waiting.first()) takeOne();
      expect(expected).toEqual([]);
    }),
  );
});

test('surelyDue includes every file at the front of the queue', async () => {
  await fc.assert(
    fc.property(files, fc.integer({ min: 1, max: 20 }), (all, count) => {
      const isDue = surelyDue(
        Float64Array.from(all, ({ turn }) => turn),
        count,
      );
      expect(all.toSorted(comesFirst).slice(0, count).every(isDue)).toBe(true);
    }),
  );
});

test('NameList returns each name by its ID', async () => {
  await fc.assert(
    fc.property(fc.array(fc.string({ unit: 'binary', maxLength: 300 })), (names) => {
      const list = new NameList();
      const long = 'x'.repeat(60_000);
      const numbers = names.map((name) => [list.add(name), list.add(long)][0] ?? -1);
      const wellFormed = names.map((name) => Buffer.from(name).toString());
      expect(numbers.map((number) => list.get(number))).toEqual(wellFormed);
    }),
  );
});
