import { expect, test } from 'vitest';
import { findRangeHistory, type TopicFacts } from '../../../src/policy/salvage/range-history.js';

/** By range number: the lowest and highest key position. */
function factsOf(
  keys: Record<number, [number, number] | null>,
  more: Partial<TopicFacts> = {},
): TopicFacts {
  const ranges = Object.entries(keys).map(([seq, bounds]) => {
    const facts = {
      firstUse: Infinity,
      lastWrite: 0,
      keys: bounds && { lowest: bounds[0], highest: bounds[1] },
    };
    return [Number(seq), facts] as const;
  });
  return { keyBits: 8, gaps: [1], changes: [], ranges: new Map(ranges), ...more };
}

const parentsOf = (facts: TopicFacts) =>
  findRangeHistory(facts)?.changes.map(
    ({ parents, isLost }) => `${isLost ? '+' : ''}${parents.join('&')}`,
  );
const surviving = (index: number, ...parents: number[]) => ({ index, parents, isDoubtful: false });

test.each<[string, TopicFacts, string[] | undefined]>([
  ['one range needs no change', factsOf({ 0: [0, 255] }), []],
  ['a split', factsOf({ 1: [0, 127], 2: [128, 255] }), ['+0']],
  ['the keys choose the range that was split', factsOf({ 3: [128, 191] }), ['+0', '+2']],
  ['keys of both halves prove a merge', factsOf({ 3: [0, 255] }), ['+0', '+1&2']],
  ['a key one past the half', factsOf({ 1: [0, 128] }), undefined],
  [
    'a range of one key cannot be split',
    factsOf({ 3: [0, 0], 4: [1, 1] }, { keyBits: 1 }),
    undefined,
  ],
  [
    '32 key bits',
    factsOf({ 2: [2 ** 31, 2 ** 32 - 1], 3: [0, 2 ** 32 - 1] }, { keyBits: 32 }),
    ['+0', '+1&2'],
  ],
  [
    'a lost split before a surviving one keeps the numbers right',
    factsOf(
      { 3: [0, 63], 5: [128, 191] },
      { gaps: [5, 20], changes: [surviving(3, 0), surviving(9, 2)] },
    ),
    ['0', '+1', '2'],
  ],
  [
    'an invalid survivor was refused',
    factsOf({ 1: null }, { gaps: [20], changes: [surviving(3, 0), surviving(4, 0)] }),
    ['0'],
  ],
])('%s', (_, facts, expected) => {
  expect(parentsOf(facts)).toEqual(expected);
});

test('a range is retired only after its last registration, and exists before its first use', () => {
  const facts = (firstUse: number): TopicFacts => ({
    ...factsOf({}, { gaps: [5, 10, 20] }),
    ranges: new Map([
      [0, { firstUse: 2, lastWrite: 7, keys: null }],
      [1, { firstUse, lastWrite: 0, keys: null }],
    ]),
  });
  expect(findRangeHistory(facts(11))?.changes).toEqual([{ index: 10, parents: [0], isLost: true }]);
  expect(findRangeHistory(facts(9))).toBeNull();
});

test.each([
  [1, 0, true],
  [3, 0, true],
  // The order of a lost merge's arguments is unknown, and so is the order in which its parents are read.
  [3, 1, false],
  [3, 2, false],
  [3, 3, true],
  [4, 0, false],
])(
  'after a lost split and merge, range %i at source %i is unambiguous: %s',
  (range, source, expected) => {
    expect(findRangeHistory(factsOf({ 3: [0, 255] }))?.isUnambiguous(range, source)).toBe(expected);
  },
);

test('a search that is cut short trusts no position', () => {
  const facts = factsOf({ 1: [0, 127], 4: null });
  expect(findRangeHistory(facts)?.isUnambiguous(1, 0)).toBe(true);
  expect(findRangeHistory(facts, 3)?.isUnambiguous(1, 0)).toBe(false);
});
