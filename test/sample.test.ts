import { expect, test } from 'vitest';
import { sampleOf } from './helpers/sample.js';

const SAMPLES = ['1', '2', '3'];
const table = (length: number): number[] => Array.from({ length }, (_, at) => at);

test.each([3, 4, 9, 10, 101])('the samples of %i cases contain each case once', (length) => {
  const samples = SAMPLES.map((sample) => sampleOf(table(length), sample));
  expect(samples.flat().sort((a, b) => a - b)).toEqual(table(length));
  for (const sample of samples) expect(Math.abs(sample.length - length / 3)).toBeLessThan(1);
});

test.each(SAMPLES)('sample %s has every row and column of a table of three by three', (sample) => {
  const cases = sampleOf(table(9), sample);
  expect(cases.map((at) => Math.floor(at / 3))).toEqual([0, 1, 2]);
  expect(cases.map((at) => at % 3).sort()).toEqual([0, 1, 2]);
});

test.each(['0', '4', '1.5', 'all'])('rejects the sample %s, which would run no case', (sample) => {
  expect(() => sampleOf(table(9), sample)).toThrow('expected 1, 2 or 3');
});
