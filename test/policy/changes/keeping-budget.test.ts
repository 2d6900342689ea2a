import { expect, test } from 'vitest';
import { KeepingBudget, reserveFor, type Fit } from '../../../src/policy/changes/keeping-budget.js';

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

test.each<[string, free: number, reserved: number, claims: number[], Fit[]]>([
  ['all the free space', 100, 0, [100, 1], ['at_once', 'never']],
  ['what the undo leaves', 100, 60, [41, 40], ['never', 'at_once']],
  [
    'a small claim after a large one has failed',
    100,
    0,
    [60, 60, 40],
    ['at_once', 'never', 'at_once'],
  ],
  ['only an empty claim if the undo itself does not fit', 100, 200, [1, 0], ['never', 'at_once']],
])('grants %s', (_, freeBytes, reservedBytes, claims, expected) => {
  const budget = new KeepingBudget(freeBytes, reservedBytes);

  expect(claims.map((bytes) => budget.take(bytes))).toEqual(expected);
});

test('reuses the space that a deleted copy frees, but never grows', () => {
  const budget = new KeepingBudget(50, 0);
  const claims = [
    [50, 50],
    [50, 900],
    [51, 0],
    [50, 40],
    [41, 0],
    [40, 0],
  ] as const;

  const fits = claims.map(([bytes, freedBytes]) => budget.take(bytes, freedBytes));

  expect(fits).toEqual(['at_once', 'in_turn', 'never', 'in_turn', 'never', 'in_turn']);
});
