import { expect, test } from 'vitest';
import {
  findRangeHistory,
  type TopicFacts,
} from '../../../../src/policy/raft/salvage/range-history.js';
import { expectConstructed, expectFit } from '../../../helpers/raft/history-fit.js';
import { generate, type Scenario } from '../../../helpers/raft/range-histories.js';

const scenarios = [24, 48, 200].flatMap((changes) =>
  (['none', 'head', 'tail', 'holes'] as const).flatMap((log) =>
    (['all', 'oldest', 'random'] as const).map((expired): Scenario => ({
      changes,
      log,
      expired,
      keysPerRange: 30,
    })),
  ),
);
const seedsFor = ({ changes }: Scenario): number[] => (changes < 200 ? [1, 2] : [1]);
const isQuick = ({ changes, log, expired }: Scenario): boolean =>
  changes < 200 || (expired !== 'random' && ['none', 'head'].includes(log));

test.each(scenarios.filter(isQuick))(
  'constructs $changes changes and keeps the active ranges (log: $log, expired: $expired)',
  (scenario) => {
    for (const seed of seedsFor(scenario)) expectConstructed(scenario, seed);
  },
);

test.each([1, 2, 3, 4])('constructs a history from one key per range (seed %i)', (seed) => {
  const { facts } = generate({ changes: 48, log: 'none', expired: 'all', keysPerRange: 1 }, seed);
  expectFit(facts, findRangeHistory(facts, 1));
});

test('trusts no position in a constructed history', () => {
  const { facts } = generate({ changes: 200, log: 'none', expired: 'all', keysPerRange: 30 }, 2);
  const history = findRangeHistory(facts);
  expectFit(facts, history);
  expect([...facts.ranges.keys()].filter((range) => history?.isUnambiguous(range, 0))).toEqual([]);
});

function onlyRange(range: number, lowest = 0, highest = 255): TopicFacts {
  const facts = { firstUse: Infinity, lastWrite: 0, keys: { lowest, highest } };
  return { keyBits: 8, gaps: [1], changes: [], ranges: new Map([[range, facts]]) };
}

test('reaches a range number in the thousands', () => {
  const facts = onlyRange(6000);
  expect(expectFit(facts, findRangeHistory(facts))[6000]?.retiredAt).toBe(Infinity);
});

// The whole key space only ever has a number that is divisible by three.
test.each([301, 3 * 2 ** 40])('finds no history for all keys in range %i', (range) => {
  expect(findRangeHistory(onlyRange(range))).toBeNull();
});
