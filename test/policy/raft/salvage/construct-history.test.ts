import { describe, expect, test } from 'vitest';
import {
  blockOf,
  constructHistory,
} from '../../../../src/policy/raft/salvage/construct-history.js';
import type { RangeFacts, TopicFacts } from '../../../../src/policy/raft/salvage/range-facts.js';
import { expectConstructed, expectFit } from '../../../helpers/raft/history-fit.js';

const ROOT = { rangeCount: 1, active: new Map([[0, 1]]) };

test.each([
  [0, 255, 1],
  [127, 128, 1],
  [128, 191, 6],
  [5, 5, 261],
])('the smallest block with the keys %i and %i is %i', (lowest, highest, block) => {
  expect(blockOf(lowest, highest, 8)).toBe(block);
});

const UNUSED = { firstUse: Infinity, lastWrite: 0, keys: null };
const keys = (lowest: number, highest: number) => ({ keys: { lowest, highest } });
const used = (index: number) => ({ firstUse: index, lastWrite: index });
const surviving = (index: number, ...parents: number[]) => ({ index, parents, isDoubtful: false });

type Ranges = Record<number, Partial<RangeFacts>>;

function factsOf(ranges: Ranges, more: Partial<TopicFacts> = {}): TopicFacts {
  const entries = Object.entries(ranges).map(
    ([range, facts]) => [Number(range), { ...UNUSED, ...facts }] as const,
  );
  return { keyBits: 8, gaps: [1], changes: [], ranges: new Map(entries), ...more };
}

/**
 * Returns the indexes of the kept changes and the active ranges that have segments, or `null` if no history is found.
 * A constructed history must fit the facts, but need not be the shortest.
 */
function constructed(facts: TopicFacts): string | null {
  const changes = constructHistory(facts, ROOT);
  if (!changes) return null;
  const ranges = expectFit(facts, { changes, isUnambiguous: () => false });
  const kept = changes.flatMap(({ isLost, index }) => (isLost ? [] : `@${index}`));
  const active = [...facts.ranges.keys()].filter((one) => ranges[one]?.retiredAt === Infinity);
  return [...kept, ...active.map((range) => `r${range}`)].join(' ');
}

function testCases(cases: [string, Ranges, Partial<TopicFacts>, string | null][]): void {
  test.each(cases)('%s', (_, ranges, more, expected) => {
    expect(constructed(factsOf(ranges, more))).toBe(expected);
  });
}

const [ALL, LOWER, UPPER] = [keys(0, 255), keys(0, 127), keys(128, 255)];

describe('the keys', () => {
  testCases([
    ['of range 0 need no change', { 0: ALL }, {}, 'r0'],
    ['of two halves need a split', { 0: ALL, 1: LOWER, 2: UPPER }, {}, 'r1 r2'],
    ['choose the range that was split', { 3: keys(128, 191) }, {}, 'r3'],
    ['of both halves prove a merge', { 1: LOWER, 3: ALL }, {}, 'r3'],
    ['fit no history if they pass the half', { 1: keys(0, 128) }, {}, null],
    ['fit no history in the wrong half', { 2: LOWER }, {}, null],
    ['of a single position need eight splits', { 15: keys(0, 0), 16: keys(1, 1) }, {}, 'r15 r16'],
    ['of one bit allow no second split', { 3: keys(0, 0), 4: keys(1, 1) }, { keyBits: 1 }, null],
    ['keep a lower range active', { 1: LOWER, 7: keys(192, 255) }, {}, 'r1 r7'],
    ['keep an upper range active', { 2: UPPER, 7: keys(64, 127) }, {}, 'r2 r7'],
    [
      'retire only the ranges that newer ones replace',
      { 1: LOWER, 2: UPPER, 3: keys(0, 63), 5: keys(0, 31), 7: keys(0, 15) },
      {},
      'r2 r7',
    ],
  ]);
});

describe('a lost change', () => {
  const GAPS = { gaps: [2, 5, 9] };
  testCases([
    ['precedes the first use of its lower range', { 1: { ...LOWER, ...used(7) } }, GAPS, 'r1'],
    ['precedes the first use of its upper range', { 2: { ...UPPER, ...used(4) } }, GAPS, 'r2'],
    ['needs a gap before that use', { 1: used(1) }, GAPS, null],
    [
      'follows the last write to its parent',
      { 0: used(4), 1: { ...LOWER, ...used(7) } },
      GAPS,
      'r1',
    ],
    ['needs a gap after that write', { 0: used(6), 1: used(7) }, GAPS, null],
    ['precedes the next change', { 3: { ...used(4), ...keys(0, 63) } }, GAPS, 'r3'],
    [
      'cannot retire a range that is written later',
      { 1: used(7), 3: { ...used(6), ...keys(0, 63) } },
      GAPS,
      null,
    ],
  ]);
});

describe('a surviving change', () => {
  const log = (...changes: TopicFacts['changes']) => ({ gaps: [2, 20], changes });
  const SPLIT = surviving(3, 0);
  const HALVES = { 1: LOWER, 2: UPPER };
  testCases([
    ['is kept rather than inserted', HALVES, log(SPLIT), '@3 r1 r2'],
    [
      'is kept although its ranges have no segments',
      { 1: LOWER },
      log(SPLIT, surviving(4, 2), surviving(5, 3)),
      '@3 @4 @5 r1',
    ],
    [
      'retires a range that has the newest records',
      HALVES,
      log(SPLIT, surviving(4, 1, 2)),
      '@3 @4',
    ],
    [
      'follows the lost one that creates its parent',
      { 3: keys(128, 191) },
      log(surviving(3, 2)),
      '@3 r3',
    ],
    ['is kept if it names the lower parent first', { 3: ALL }, log(surviving(3, 1, 2)), '@3 r3'],
    ['is kept if it names the upper parent first', { 3: ALL }, log(surviving(3, 2, 1)), '@3 r3'],
    [
      'is kept once if it is repeated',
      { 1: { ...LOWER, ...used(5) } },
      log(SPLIT, surviving(6, 0)),
      '@3 r1',
    ],
    ['is refused if its parent is written later', { 0: used(4), ...HALVES }, log(SPLIT), 'r1 r2'],
    [
      'is refused if its range is used earlier',
      { 1: { ...LOWER, ...used(3) } },
      log(surviving(4, 0)),
      'r1',
    ],
    ['is refused if its parent never exists', HALVES, log(surviving(4, 99)), 'r1 r2'],
    ['is refused if it merges a range with itself', { 3: ALL }, log(surviving(3, 1, 1)), 'r3'],
    [
      'is no split if it names one range twice',
      { 3: keys(0, 63), 2: UPPER },
      log(surviving(3, 1, 1)),
      'r2 r3',
    ],
    [
      'is refused if the keys contradict it',
      { 3: keys(0, 63), 5: keys(0, 127) },
      { gaps: [2], changes: [surviving(3, 3, 2)] },
      'r5',
    ],
    [
      'is refused if one of its parents is written later',
      { 2: used(4), 3: ALL },
      log(surviving(3, 1, 2)),
      'r3',
    ],
    [
      'is found before two refused ones',
      HALVES,
      { gaps: [20], changes: [SPLIT, surviving(4, 98), surviving(5, 99)] },
      '@3 r1 r2',
    ],
  ]);
});

describe('after a certain split, it continues with', () => {
  const origin = {
    rangeCount: 3,
    active: new Map([
      [1, 2],
      [2, 3],
    ]),
  };

  test.each<[string, Ranges, number[][]]>([
    ['a split of the lower half', { 2: {}, 3: keys(0, 63), 4: keys(64, 127) }, [[1]]],
    ['a split of the upper half', { 1: {}, 3: keys(128, 191), 4: keys(192, 255) }, [[2]]],
    ['a merge', { 3: ALL }, [[1, 2]]],
  ])('%s', (_, ranges, expected) => {
    const changes = constructHistory(factsOf(ranges), origin);
    expect(changes?.map(({ parents }) => parents)).toEqual(expected);
  });
});

const scenarios = (['none', 'head', 'tail', 'holes'] as const).flatMap((log) =>
  (['all', 'oldest', 'random'] as const).map((expired) => [log, expired] as const),
);

test.each(scenarios)('constructs a short history (log: %s, expired: %s)', (log, expired) => {
  expectConstructed({ changes: 12, log, expired, keysPerRange: 30 }, 1);
});
