import { expect, test } from 'vitest';
import { blockingFollowers } from '../../../../src/policy/segment/assess/fenced-followers.js';

test.each([
  [[], 1, false],
  [['n2'], 2, true],
  [['n2'], 3, false],
  [['n2', 'n3'], 3, true],
  [['n1', 'n2'], 3, false],
  [['n2', 'n3'], 4, true],
  [['n2', 'n3'], 5, false],
])('fences on %j of %i replicas block the open primary n1: %s', (fenced, replicas, blocks) => {
  expect(
    blockingFollowers(fenced, { activeFrom: 0n, primary: 'n1', absent: [], replicas }),
  ).toEqual(blocks ? fenced : []);
});

test('fences block nothing in a sealed segment', () => {
  expect(
    blockingFollowers(['n2'], { activeFrom: null, primary: 'n1', absent: [], replicas: 2 }),
  ).toEqual([]);
});
