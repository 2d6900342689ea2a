import { expect, test } from 'vitest';
import { KeepingBudget, reserveFor, type Fit } from '../../../src/policy/undo/keeping-budget.js';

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

test.each<[string, claims: [bytes: number, freedBytes: number][], number]>([
  ['no claim', [], 10],
  [
    'copies that stay',
    [
      [50, 0],
      [30, 0],
    ],
    90,
  ],
  [
    'copies that only move, one at a time',
    [
      [50, 50],
      [80, 80],
      [30, 900],
    ],
    90,
  ],
  [
    'a copy that frees a part of its claim',
    [
      [50, 30],
      [60, 60],
    ],
    90,
  ],
])('asks for exactly the space that %s would need', (_, claims, expected) => {
  const claimAll = (freeBytes: number) => {
    const budget = new KeepingBudget(freeBytes, 10);
    const fits = claims.map(([bytes, freedBytes]) => budget.take(bytes, freedBytes));
    return { neededBytes: budget.neededBytes, allFit: !fits.includes('never') };
  };

  expect(claimAll(0).neededBytes).toBe(expected);
  expect(claimAll(expected)).toEqual({ neededBytes: expected, allFit: true });
  expect(claimAll(expected - 1).allFit).toBe(claims.length === 0);
});
