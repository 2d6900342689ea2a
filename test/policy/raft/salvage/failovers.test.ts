/* What failovers and missed deletions leave on the volumes. */
import { expect, test } from 'vitest';
import { findingsOf, salvaged, type SalvageCase } from '../../../helpers/raft/salvage-notation.js';

const FIRST = 'create 8, register s0 0';
const TWO = 'create 8, register s0 0 n1+n2';

test.each<SalvageCase>([
  [
    'seals a fenced segment at its longest copy',
    `${FIRST}, +seal s0 7`,
    's0 0-7 n1, s0 0-5 n2+n3 fenced',
  ],
  ['seals a segment that has only a fence', `${FIRST}, +seal s0 0`, 's0 n2 fenced'],
  [
    'seals fenced copies of one history',
    `${FIRST}, +seal s0 5`,
    's0 0-5 n1+n2 time=1, s0 0-0 n3 fenced',
  ],
  [
    'takes no seal from a fenced copy of another history',
    FIRST,
    's0 0-5 n1+n2 time=2, s0 0-9 n3 time=1 fenced',
  ],
  ['infers no seal for fenced batches', `${FIRST} n1+n2+n3 batch`, 's0 0-5 fenced batch'],
  [
    'truncates a failed first write',
    `${FIRST}, +seal s0 0, +register s1 0`,
    's0 0-2 n1, s0 n2+n3 fenced, s1 0-4',
  ],
  [
    'prefers a fenced node as a replica',
    'create 8, +register s0 0 n1+n3, +seal s0 0, +register s1 0 n2+n3',
    's0 0-2 n1, s0 n3 fenced, s1 0-4 n2+n3',
  ],
  [
    'keeps an empty seal whose fence is gone',
    `${TWO}, seal s0 0, register s1 0 n1+n2`,
    's0 0-2 n1, s1 0-4 n1+n2',
  ],
  [
    'infers an empty seal from a successor on both replicas',
    `${TWO}, +seal s0 0, +register s1 0 n1+n2`,
    's0 0-2 n1, s1 0-4 n1+n2',
  ],
  [
    'infers an empty seal if any later segment is on both replicas',
    `${TWO}, +seal s0 0, +register s1 0 n1+n2, +seal s1 4, +register s2 4 n2+n1`,
    's0 0-2 n1, s1 0-4 n1+n2, s2 4-5 n2',
  ],
  [
    'keeps an empty seal whose successor is on one replica',
    `${TWO}, seal s0 0, register s1 0 n1+n2`,
    's0 0-2 n1, s1 0-4 n2',
  ],
  [
    'infers an empty seal whose follower is lost',
    `${TWO}, seal s0 5, register s1 5 n1+n2, +seal s1 0, +register s2 5 n1+n2, +replicas s1 n1`,
    's0 0-5 n1, s1 5-6 n1, s2 5-9 n1',
  ],
  [
    'makes an unfenced sole copy the only replica if its successor may be a leftover',
    `${TWO}, +seal s0 10, +register s1 10 n1+n2, +replicas s0 n1`,
    's0 0-15 n1, s1 10-20 n1',
  ],
  [
    'keeps the replicas of an overrun sole copy that has a fence',
    `${TWO}, +seal s0 10, +register s1 10 n1+n2`,
    's0 0-15 n1 fenced, s1 10-20 n1',
  ],
  [
    'keeps the replicas of an overrun sole copy if more nodes have its successor',
    `${TWO}, +seal s0 10, +register s1 10 n1+n3`,
    's0 0-15 n1, s1 10-20 n1+n3',
  ],
  [
    'counts a copy that starts after the others end',
    `${FIRST}, +seal s0 6 89, +register s1 6`,
    's0 0-2 n1+n2, s0 3-6 n3, s1 6-7',
  ],
  [
    'counts a copy that starts where the others end',
    `${FIRST}, +seal s0 6, +register s1 6`,
    's0 0-3 n1+n2, s0 3-6 n3, s1 6-7',
  ],
])('%s', (_, log, copies) => {
  expect(salvaged(log, copies)).toBe(log);
});

test.each<SalvageCase>([
  ['both replicas have the records', `${TWO}, seal s0 0`, 's0 0-2 n1+n2, s1 0-4 n1+n2'],
  [
    'no seal, fence or later majority shows it',
    `${TWO}, register s1 0 n1+n2`,
    's0 0-2 n1, s1 0-4 n2',
  ],
  [
    'a volume is lost, and the range may have begun again',
    `${TWO}, seal s0 0`,
    's0 0-2 n1, s1 0-4 n1',
  ],
  ['its range is retired', 'gap', 's0 0-2, s1 0-4, r1s0 0-1 keys=0-127'],
])('refuses only the segment that it would empty if %s', (_, log, copies) => {
  expect(() => salvaged(log, copies)).toThrow('orders-r0-s0 has records beyond its seal');
});

test.each([
  ['a minority before a hole', 'gap', 's0 0-5 n3, s1 5-6 n3, s3 9-12', 's0 s1'],
  ['fences before a hole', 'gap', 's0 n1+n2 fenced, s2 9-12', 's0'],
  ['a minority without a hole', 'gap', 's0 0-5 n3, s1 5-9', ''],
  ['a majority before a hole', 'gap', 's0 0-5 n2+n3, s2 9-12', ''],
  ['a minority after a live segment', 'gap', 's0 0-5, s1 5-6 n3, s3 9-12', ''],
  ['a minority that the log registers', FIRST, 's0 0-5 n3, s2 9-12', ''],
])('the expired segments with %s', (_, log, copies, expired) => {
  expect(findingsOf(log, copies).join(' ').replaceAll('unlisted orders-r0-', '')).toBe(expired);
});
