import { expect, test } from 'vitest';
import { KeepingBudget, reserveFor } from '../../../src/policy/changes/keeping-budget.js';

test.each<[string, [peak: number, growth: number][], number]>([
  ['no undo', [], 0],
  [
    'files that grow',
    [
      [30, 20],
      [50, 40],
    ],
    70,
  ],
  [
    'replaced files, one at a time',
    [
      [100, 0],
      [80, 0],
    ],
    100,
  ],
  [
    'a deletion, which may be refused, before a growth',
    [
      [10, -500],
      [50, 40],
    ],
    50,
  ],
])('reserves the space for %s', (_, undos, expected) => {
  const spaces = undos.map(([peakBytes, growthBytes]) => ({ peakBytes, growthBytes }));

  expect(reserveFor(spaces)).toBe(expected);
});

test.each<[string, free: number, reserved: number, claims: number[], boolean[]]>([
  ['half of the free space', 100, 0, [50, 1], [true, false]],
  ['no more than half', 100, 0, [51], [false]],
  ['half of what the undo leaves', 100, 60, [21, 20], [false, true]],
  ['a small claim after a large one has failed', 100, 0, [30, 30, 20], [true, false, true]],
  ['only an empty claim if the undo itself does not fit', 100, 200, [1, 0], [false, true]],
])('grants %s', (_, freeBytes, reservedBytes, claims, expected) => {
  const budget = new KeepingBudget(freeBytes, reservedBytes);

  expect(claims.map((bytes) => budget.take(bytes))).toEqual(expected);
});

test('reuses the space that a deleted copy frees, but never grows', () => {
  const budget = new KeepingBudget(100, 0);

  const taken = [budget.take(50, 50), budget.take(50, 900), budget.take(51), budget.take(50, 40)];

  expect([...taken, budget.take(41), budget.take(40)]).toEqual([
    true,
    true,
    false,
    true,
    false,
    true,
  ]);
});
