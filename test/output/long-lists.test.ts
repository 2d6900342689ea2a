import { expect, test } from 'vitest';
import { shortened } from '../../src/output/long-lists.js';

const [a, b] = [(times: number) => 'a'.repeat(times), (times: number) => 'b'.repeat(times)];

test.each([
  ['nothing', '', '', []],
  ['20 items', a(20), a(20), []],
  ['21 items', a(21), a(20), ['And 1 more (21 letters in all): see --json.']],
  [
    'a rare kind',
    a(999) + b(1),
    a(19) + b(1),
    ['And 980 more (1,000 letters in all): see --json.'],
  ],
  [
    'two common kinds',
    a(30) + b(30),
    a(10) + b(10),
    ['And 40 more (60 letters in all): see --json.'],
  ],
])('lists %s in at most 20 items', (_, letters, shown, rest) => {
  expect(shortened(letters.split(''), 'letters', String)).toEqual({ shown: shown.split(''), rest });
});
