import { expect, test } from 'vitest';
import { errorsByCause } from '../../src/output/error-list.js';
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

test('merges only the errors that have the same node and the same cause', () => {
  const failure = (node: string, segment: string, cause: string) => ({
    replica: node,
    segment,
    error: { code: 'EIO', message: `/${node}/${segment}: ${cause}`, exitCode: 3 as const },
  });
  const errors = errorsByCause([
    failure('n1', 'a-r0-s0', 'full'),
    failure('n1', 'a-r0-s1', 'full'),
    failure('n1', 'a-r0-s2', 'broken'),
    failure('n2', 'a-r0-s0', 'full'),
    { replica: 'n1', segment: 'a-r0-s3', error: null },
  ]);
  expect(errors.map(({ message }) => message)).toEqual([
    '/n1/a-r0-s0: full (the same for 1 other copy)',
    '/n1/a-r0-s2: broken',
    '/n2/a-r0-s0: full',
  ]);
});
