import { describe, expect, test } from 'vitest';
import {
  findRangeHistory,
  type TopicFacts,
} from '../../../../src/policy/raft/salvage/range-history.js';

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

const doubtful = (index: number, ...parents: number[]) => ({ index, parents, isDoubtful: true });

test.each<[string, TopicFacts['changes'], string[]]>([
  ['a split of a retired range', [surviving(1, 0), surviving(2, 0), surviving(3, 1)], ['0', '1']],
  ['a change without parents', [surviving(1)], []],
  [
    'a merge with a retired range',
    [surviving(1, 0), surviving(2, 1, 2), surviving(3, 3), surviving(4, 4, 2)],
    ['0', '1&2', '3'],
  ],
  [
    'a merge of different sizes',
    [surviving(1, 0), surviving(2, 2), surviving(3, 1, 3)],
    ['0', '2'],
  ],
  [
    'a merge of neighbors that are not buddies',
    [surviving(1, 0), surviving(2, 1), surviving(3, 2), surviving(4, 4, 5), surviving(5, 6, 5)],
    ['0', '1', '2', '6&5'],
  ],
  [
    'a repeated merge in the upper half',
    [surviving(1, 0), surviving(2, 2), surviving(3, 3, 4), surviving(4, 3, 4)],
    ['0', '2', '3&4'],
  ],
  ['a doubtful change that nothing needs', [doubtful(1, 0)], []],
])('leaves out %s', (_, changes, expected) => {
  expect(parentsOf(factsOf({}, { gaps: [9], changes }))).toEqual(expected);
});

test('a range of two keys can be split, but its halves cannot', () => {
  const changes = [surviving(2, 0), surviving(3, 1)];
  expect(parentsOf(factsOf({}, { keyBits: 1, gaps: [9], changes }))).toEqual(['0']);
  expect(parentsOf(factsOf({ 1: [0, 0], 2: [1, 1] }, { keyBits: 1 }))).toEqual(['+0']);
});

test.each<[string, Partial<TopicFacts>, string[] | undefined]>([
  ['not before the first gap', { gaps: [9], changes: [surviving(3, 0)] }, ['0']],
  ['after the first gap', { gaps: [2, 9], changes: [surviving(3, 0)] }, undefined],
  ['from a doubtful change on', { gaps: [9], changes: [doubtful(3, 0)] }, undefined],
])('the keys must fit %s', (_, more, expected) => {
  expect(parentsOf(factsOf({ 1: [0, 255] }, more))).toEqual(expected);
});

test('keeps a doubtful change rather than insert the same one', () => {
  expect(parentsOf(factsOf({ 1: null }, { gaps: [2, 9], changes: [doubtful(3, 0)] }))).toEqual([
    '0',
  ]);
});

test('prefers the fewest insertions to the first history that fits', () => {
  expect(parentsOf(factsOf({ 4: null }, { gaps: [2, 9], changes: [surviving(3, 0)] }))).toEqual([
    '0',
    '+1',
  ]);
  expect(parentsOf(factsOf({ 5: [128, 191] }))).toEqual(['+0', '+1', '+2']);
});

test('a lost change is in the earliest gap after the previous change', () => {
  const indexesOf = (facts: TopicFacts) =>
    findRangeHistory(facts)?.changes.map(({ index }) => index);
  expect(indexesOf(factsOf({ 3: null }, { gaps: [2, 5, 9], changes: [surviving(3, 0)] }))).toEqual([
    3, 5,
  ]);
  expect(indexesOf(factsOf({ 3: null }, { gaps: [2, 9], changes: [surviving(3, 7)] }))).toEqual([
    2, 2,
  ]);
});

test('a surviving merge was refused if either parent is written afterwards', () => {
  const ranges = new Map([[2, { firstUse: 5, lastWrite: 5, keys: null }]]);
  const changes = [surviving(1, 0), surviving(2, 1, 2)];
  expect(parentsOf(factsOf({}, { gaps: [9], changes, ranges }))).toEqual(['0']);
});

test('a position is ambiguous if the keys do not show which range was split', () => {
  expect(findRangeHistory(factsOf({ 3: null }))?.isUnambiguous(3, 0)).toBe(false);
});

test('a search that needs exactly its steps is complete', () => {
  expect(findRangeHistory(factsOf({ 1: null }), 2)?.isUnambiguous(1, 0)).toBe(true);
  expect(findRangeHistory(factsOf({ 1: null }), 1)?.isUnambiguous(1, 0)).toBe(false);
});

test('a valid change without an active segment is never taken for refused', () => {
  const facts = factsOf({ 3: null }, { gaps: [9], changes: [surviving(1, 0), surviving(2, 1)] });
  expect(findRangeHistory(facts)?.isUnambiguous(3, 0)).toBe(true);
});

const usedAt = (firstUse: number, lastWrite = 0) => ({ firstUse, lastWrite, keys: null });

test.each<[string, Omit<TopicFacts, 'keyBits'>]>([
  [
    'follow a survivor if its gap precedes it',
    { gaps: [2, 9], changes: [surviving(3, 0)], ranges: new Map([[3, usedAt(5)]]) },
  ],
  [
    'precede a survivor if its gap follows it',
    { gaps: [9], changes: [surviving(3, 1)], ranges: new Map([[3, usedAt(Infinity)]]) },
  ],
  [
    'precede a survivor if its parent is written after the gap',
    {
      gaps: [2, 9],
      changes: [surviving(5, 1)],
      ranges: new Map([
        [0, usedAt(3, 3)],
        [3, usedAt(Infinity)],
      ]),
    },
  ],
])('a lost change cannot %s', (_, facts) => {
  expect(parentsOf({ keyBits: 8, ...facts })).toEqual(['+0', '+1']);
});

test('of equally short histories, takes the one that splits the lowest range', () => {
  const changes = [surviving(1, 0), surviving(5, 2, 1)];
  const ranges = new Map([[4, usedAt(4)]]);
  expect(parentsOf({ keyBits: 8, gaps: [3, 9], changes, ranges })).toEqual(['0', '+1']);
});

describe('a search that runs out of steps', () => {
  const keptBy = (facts: TopicFacts, steps: number) =>
    findRangeHistory(facts, steps)?.changes.flatMap(({ index, isLost }) => (isLost ? [] : index));

  test('keeps the certain changes, and constructs only the rest', () => {
    const more = { gaps: [5], changes: [surviving(3, 0)] };
    const facts = factsOf({ 1: [0, 255], 3: [128, 191], 4: [192, 255] }, more);
    expect(findRangeHistory(facts, 0)?.changes).toEqual([
      { index: 3, parents: [0], isLost: false },
      { index: 5, parents: [2], isLost: true },
    ]);
  });

  test('finds no history if none can be constructed', () => {
    expect(findRangeHistory(factsOf({ 1: [0, 128] }), 0)).toBeNull();
  });

  test('keeps its own history if that has more survivors', () => {
    const changes = [surviving(3, 0), surviving(4, 1), surviving(5, 2)];
    expect(keptBy(factsOf({ 1: null }, { gaps: [2, 20], changes }), 4)).toEqual([3, 4, 5]);
  });

  test('takes the constructed history if that has more survivors', () => {
    const changes = [doubtful(3, 0), doubtful(4, 1)];
    const facts = factsOf({ 2: [128, 255] }, { gaps: [20], changes });
    expect(keptBy(facts, 100)).toEqual([3]);
    expect(keptBy(facts, 4)).toEqual([3, 4]);
  });

  test('trusts no position, although it has found a history', () => {
    const facts = factsOf({ 1: [0, 127] }, { gaps: [2, 20], changes: [surviving(3, 0)] });
    expect(findRangeHistory(facts)?.isUnambiguous(1, 0)).toBe(true);
    expect(findRangeHistory(facts, 2)?.isUnambiguous(1, 0)).toBe(false);
  });
});

test('a valid surviving change is kept, although no segment needs it', () => {
  expect(parentsOf(factsOf({}, { gaps: [2, 9], changes: [surviving(3, 0)] }))).toEqual(['0']);
});
