import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { longestAscent } from '../../../../src/policy/segment/salvage/longest-ascent.js';

type Run = readonly [first: number, length: number];

const numbersOf = (runs: readonly Run[]): number[] =>
  runs.flatMap(([first, length]) => Array.from({ length }, (_, n) => first + n));

function ascent(runs: readonly Run[], floor: number | null = null) {
  const firsts = BigUint64Array.from(runs, ([first]) => BigInt(first));
  const lasts = BigUint64Array.from(runs, ([first, length]) => BigInt(first + length - 1));
  const pieces = longestAscent(firsts, lasts, floor === null ? null : BigInt(floor));
  return pieces.map(({ run, first, last }) => ({ run, first: Number(first), last: Number(last) }));
}

const kept = (runs: readonly Run[], floor: number | null = null): number[] =>
  numbersOf(ascent(runs, floor).map(({ first, last }) => [first, last - first + 1]));

const single = (...numbers: number[]): Run[] => numbers.map((number) => [number, 1]);

describe('longestAscent', () => {
  test.each<[string, Run[], number[]]>([
    ['returns nothing for empty input', [], []],
    ['skips a high outlier', single(0, 99, 1, 2), [0, 1, 2]],
    [
      'breaks ties by the fewest missing numbers',
      single(0, 5000, 5001, 5002, 2, 3, 4),
      [0, 2, 3, 4],
    ],
    [
      'uses part of an overlapping run',
      [
        [0, 5],
        [3, 5],
      ],
      [0, 1, 2, 3, 4, 5, 6, 7],
    ],
    [
      'continues past a nested run',
      [
        [0, 11],
        [3, 3],
        [6, 15],
      ],
      numbersOf([[0, 21]]),
    ],
    ['keeps one number of a descending sequence', single(9, 8, 7, 6), [6]],
  ])('%s', (_, runs, expected) => {
    expect(kept(runs, 0)).toEqual(expected);
  });

  test('counts only interior gaps when there is no floor', () => {
    expect(kept(single(100, 101, 5, 9))).toEqual([100, 101]);
    expect(kept(single(100, 101, 5, 9), 0)).toEqual([5, 9]);
    expect(kept(single(0, 50, 40, 41))).toEqual([0, 40, 41]);
  });

  test('keeps the first occurrence of a duplicate', () => {
    expect(
      ascent([
        [0, 3],
        [1, 3],
      ]),
    ).toEqual([
      { run: 0, first: 0, last: 2 },
      { run: 1, first: 3, last: 3 },
    ]);
    expect(
      ascent([
        [0, 11],
        [3, 3],
        [6, 15],
      ]),
    ).toEqual([
      { run: 0, first: 0, last: 10 },
      { run: 2, first: 11, last: 20 },
    ]);
  });
});

test('compares with full 64-bit precision', () => {
  const max = 2n ** 64n - 1n;
  const numbers = [max, 2n ** 53n, 2n ** 53n + 1n, 2n ** 32n, max - 1n, max];
  const runs = BigUint64Array.from(numbers);
  expect(longestAscent(runs, runs, 0n).map(({ first }) => first)).toEqual([
    2n ** 53n,
    2n ** 53n + 1n,
    max - 1n,
    max,
  ]);
});

/** Quadratic reference: the longest ascending length and its fewest missing numbers. */
function naive(runs: readonly Run[], floor: number | null): [length: number, missing: number] {
  const numbers = numbersOf(runs);
  const cost = (start: number): number => (floor === null ? start : Math.min(start, floor));
  /** The best sequence ending at each index: longest first, then highest start. */
  const best: { length: number; start: number }[] = [];
  let answer: [number, number] = [0, 0];
  numbers.forEach((number, at) => {
    let mine = { length: 1, start: number };
    for (let before = 0; before < at; before++) {
      const other = best[before];
      if (other === undefined || (numbers[before] ?? 0) >= number) continue;
      const length = other.length + 1;
      const isBetter =
        length > mine.length || (length === mine.length && cost(other.start) > cost(mine.start));
      if (isBetter) mine = { length, start: other.start };
    }
    best.push(mine);
    const missing = number + 1 - cost(mine.start) - mine.length;
    if (mine.length > answer[0] || (mine.length === answer[0] && missing < answer[1])) {
      answer = [mine.length, missing];
    }
  });
  return answer;
}

const runOf = (most: number, length: number) =>
  fc.tuple(fc.integer({ min: 0, max: most }), fc.integer({ min: 1, max: length }));

test.each([
  ['crowded', runOf(12, 6)],
  ['scattered', runOf(60, 4)],
  ['single', runOf(15, 1)],
])('matches the naive algorithm on %s runs', async (_, run) => {
  await fc.assert(
    fc.property(
      fc.array(run, { maxLength: 14 }),
      fc.option(fc.integer({ min: 0, max: 20 }), { nil: null }),
      (runs, floor) => {
        const sequence = kept(runs, floor);
        const pieces = ascent(runs, floor);
        sequence.forEach((number, at) => expect(number).toBeGreaterThan(sequence[at - 1] ?? -1));
        pieces.forEach(({ run, first, last }, at) => {
          const [from, length] = runs[run] ?? [0, 0];
          expect(run).toBeGreaterThan(pieces[at - 1]?.run ?? -1);
          expect(first >= from && last < from + length && first <= last).toBe(true);
        });
        const [start = 0, end = -1] = [sequence[0], sequence.at(-1)];
        const missing =
          end + 1 - (floor === null ? start : Math.min(start, floor)) - sequence.length;
        expect([sequence.length, sequence.length === 0 ? 0 : missing]).toEqual(naive(runs, floor));
      },
    ),
    { numRuns: 2000 },
  );
});
