import { expect } from 'vitest';
import {
  findRangeHistory,
  type RangeHistory,
  type TopicFacts,
} from '../../../src/policy/raft/salvage/range-history.js';
import { generate, replay, type Scenario } from './range-histories.js';

/** Replays the history, checks it against the facts, and returns its ranges. */
export function expectFit(facts: TopicFacts, history: RangeHistory | null) {
  expect(history).not.toBeNull();
  const changes = history?.changes ?? [];
  const ranges = replay(changes);
  const indexes = changes.map(({ index }) => index);
  expect(indexes).toEqual(indexes.toSorted((a, b) => a - b));
  for (const { index, parents, isLost } of changes) {
    if (isLost) expect(facts.gaps).toContain(index);
    else expect(facts.changes.find((one) => one.index === index)?.parents).toEqual(parents);
  }
  // The ranges of one key descend from each other in the order of their numbers, so its records stay in order.
  const misfits = [...facts.ranges].filter(([number, { keys, firstUse, lastWrite }]) => {
    const range = ranges[number];
    if (!range || range.createdAt >= firstUse || range.retiredAt < lastWrite) return true;
    return keys !== null && (keys.lowest < range.start || keys.highest >= range.end);
  });
  expect(misfits).toEqual([]);
  return ranges;
}

/** Constructs a history without searching, and checks that it fits and keeps the active ranges. */
export function expectConstructed(scenario: Scenario, seed: number): void {
  const { facts, ranges } = generate(scenario, seed);
  const found = expectFit(facts, findRangeHistory(facts, 1));
  const active = [...ranges.keys()].filter((one) => ranges[one]?.retiredAt === Infinity);
  expect(active.filter((one) => found[one]?.retiredAt !== Infinity)).toEqual([]);
}
