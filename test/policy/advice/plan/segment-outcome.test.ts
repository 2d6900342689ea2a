import { expect, test } from 'vitest';
import { segmentOutcome } from '../../../../src/policy/advice/plan/segment-outcome.js';

const segment = 'orders-r0-s1';
const other = 'orders-r0-s2';
const lost = [{ first: 56n, last: 57n }];
const records = (first: bigint, last: bigint, name = segment) => [
  { segment: name, offsets: [{ first, last }] },
];

test.each([
  ['leaves only another segment open', 'resolved', { unresolved: [{ segment: other }] }],
  ['recovers nothing', 'loss_open', {}],
  ['reconstructs one of two records', 'loss_open', { reconstructed: records(56n, 56n) }],
  ['reconstructs another segment', 'loss_open', { reconstructed: records(56n, 57n, other) }],
  ['reconstructs both records', 'unresolved', { reconstructed: records(56n, 57n) }],
  [
    'reconstructs one record and takes the other from a backup',
    'unresolved',
    { reconstructed: records(57n, 57n), donated: records(50n, 56n) },
  ],
])('a plan that %s gives %s', (_, outcome, effects) => {
  const plan = { unresolved: [{ segment }], reconstructed: [], ...effects };
  expect(segmentOutcome({ segment, lost }, plan)).toBe(outcome);
});

test('without a plan, only a segment with lost records needs a decision', () => {
  expect(segmentOutcome({ segment, lost }, null)).toBe('loss_open');
  expect(segmentOutcome({ segment, lost: [] }, null)).toBe('unresolved');
});
