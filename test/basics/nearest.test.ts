import { expect, test } from 'vitest';
import { nearest } from '../../src/basics/nearest.js';

const words = ['inspect', 'compare', 'check', 'settle', 'rot'];

test.each([
  ['inspekt', 'inspect'],
  ['inspct', 'inspect'],
  ['isnpect', 'inspect'],
  ['CHECK', 'check'],
  ['chekc', 'check'],
  ['rott', 'rot'],
  ['setle', 'settle'],
])('corrects %s to %s', (word, meant) => {
  expect(nearest(word, words)).toBe(meant);
});

test.each(['xylophone', '', 'co', 'dump'])('suggests nothing for %j', (word) => {
  expect(nearest(word, words)).toBeNull();
});

test('picks the first candidate on a tie', () => {
  expect(nearest('cat', ['bat', 'hat'])).toBe('bat');
});
