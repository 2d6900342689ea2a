import { expect, test } from 'vitest';
import { hasRecordsFrom, mayBeExpiredTail } from '../../../src/policy/assess/uncovered-tails.js';

test.each([
  ['a frame after the end', 6n, 0, 1, 3, true, true],
  ['frames up to the end', 5n, 0, 3, 3, false, false],
  ['other bytes on a minority', 4n, 90, 1, 3, false, false],
  ['other bytes on half of the replicas', 4n, 90, 1, 2, false, false],
  ['other bytes on a majority', 4n, 90, 2, 3, false, true],
  ['other bytes that the records account for', 4n, 90, 2, 3, true, false],
])(
  'decides whether a tail has further records: %s',
  (_, end, unidentifiedBytes, count, replicas, isAccountedFor, expected) => {
    const frames = { end, position: 0, unidentifiedBytes };
    expect(hasRecordsFrom(5n, frames, { count, replicas }, () => isAccountedFor)).toBe(expected);
  },
);

const REUSED = [{ name: 't-r0-s0', startOffset: 0n, replicaSet: ['n1'], byteSize: 9n }];

test.each([
  ['a reused name', false, REUSED, 1, true],
  ['a new name', false, [], 1, false],
  ['an intact record', true, REUSED, 1, false],
  ['a majority', false, REUSED, 2, false],
])('decides whether a tail may have expired: %s', (_, hasRecord, earlier, count, expected) => {
  expect(mayBeExpiredTail(hasRecord, earlier, { count, replicas: 3 })).toBe(expected);
});
