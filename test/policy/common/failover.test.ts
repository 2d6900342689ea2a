import { expect, test } from 'vitest';
import { isMajority, majorityOf, overlapsEveryMajority } from '../../../src/basics/majority.js';
import { earliestFailoverEnd, outlookOf } from '../../../src/policy/common/failover.js';
import { isFenced, replicaSets, serverOutlook } from '../../helpers/clusters/replica-states.js';
import { DEFAULT_RULES, rulesOf, type ServerRules } from '../../../src/format/server-rules.js';

test.each([
  [1, 1, 1],
  [2, 2, 1],
  [3, 2, 2],
  [4, 3, 2],
  [5, 3, 3],
])('of %i, a majority is %i and %i overlap every majority', (total, majority, overlap) => {
  expect(majorityOf(total)).toBe(majority);
  for (let count = 0; count <= total; count++) {
    expect(isMajority(count, total)).toBe(count >= majority);
    expect(overlapsEveryMajority(count, total)).toBe(count >= overlap);
  }
});

test.each([1, 2, 3, 4, 5])('follows the server for every state of %i replicas', (replicas) => {
  for (const states of replicaSets(replicas)) {
    const fenced = states.flatMap((state, at) => (isFenced(state) ? `n${at}` : []));
    const lost = states.flatMap((state, at) => (state === 'lost' ? `n${at}` : []));
    const outlookUnder = (rules: ServerRules) =>
      outlookOf({ replicas, primary: 'n0', isPrimaryKnown: true, fenced, lost, rules });
    const outlook = serverOutlook(states);
    expect(outlookUnder(rulesOf('0.29')), states.join()).toBe(outlook);

    const hasOnlyFencedFollowers = fenced.length > 0 && !fenced.includes('n0');
    expect(outlookUnder(rulesOf('0.30')), states.join()).toBe(
      hasOnlyFencedFollowers ? 'fails_over' : outlook,
    );
  }
});

test('does not guess the fence of a primary that was not read', () => {
  const states = {
    replicas: 2,
    primary: 'n1',
    isPrimaryKnown: false,
    fenced: ['n2'],
    rules: DEFAULT_RULES,
  };
  expect(outlookOf({ ...states, lost: [] })).toBe('unknown');
  expect(outlookOf({ ...states, lost: ['n1'] })).toBe('fails_over');
});

test.each<[number, number | null, number[], number | null]>([
  [1, 15, [], null],
  [2, 15, [], null],
  [2, null, [15], 15],
  [2, 17, [15], 15],
  [2, 15, [17], 17],
  [3, null, [15], null],
  [3, null, [15, 14], 15],
  [3, 15, [14], 15],
  [3, 17, [9, 15], 15],
  [4, null, [17, 14, 15], 15],
  [5, null, [14, 15], null],
  [5, null, [14, 16, 15], 16],
])(
  'of %i replicas, fences at %s on the primary and %j on followers show a seal at %s',
  (replicas, primary, followers, end) => {
    const fences = [primary, ...followers].flatMap((offset, at) =>
      offset === null ? [] : { end: BigInt(offset), isPrimary: at === 0 },
    );
    expect(earliestFailoverEnd(fences, replicas)).toBe(end && BigInt(end));
  },
);
