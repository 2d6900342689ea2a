import { expect, test } from 'vitest';
import {
  explainedDifferences,
  type ExplainedDifference,
} from '../../../src/policy/check/list-changes.js';

function outline({ pointer, changes }: ExplainedDifference): string[] {
  if (!changes) return [`differs ${pointer}`];
  return changes.map((one) => `${one.change} ${one.pointer}`);
}

const file = (name: string, records = 1) => ({ name, records, state: 'clean' });
const numbers = (length: number) => Array.from({ length }, (_, at) => at);

test.each<[string, unknown[], unknown[], string[]]>([
  ['an element at the end', [1], [1, 2], ['added /1']],
  ['an element at the start', [2], [1, 2], ['added /0']],
  ['a first element', [], [1], ['added /0']],
  ['a removed element', [1, 2, 3], [1, 3], ['removed /1']],
  ['a repeated element', [1, 1], [1, 1, 1], ['added /2']],
  [
    'elements in several places',
    [1, 3, 5, 6],
    [0, 1, 2, 3, 6],
    ['added /0', 'added /2', 'removed /2'],
  ],
  ['a replaced value', [1, 2], [1, 3, 4], ['removed /1', 'added /1', 'added /2']],
  ['an element beside extra keys', [{ name: 'b' }], [file('a'), file('b')], ['added /0']],
  ['an element beside empty patterns', [1, {}], [0, 1, file('a'), 2], ['added /0', 'added /3']],
  [
    'the most similar element as changed',
    [file('b')],
    [file('a', 5), file('b', 2)],
    ['added /0', 'modified /1/records'],
  ],
  [
    'a list in a changed element',
    [{ a: 1, b: [1] }],
    [0, { a: 1, b: [1, 2] }],
    ['added /0', 'added /1/b/1'],
  ],
  ['a changed element in a list of the right length', [1, 2], [1, 3], ['differs /1']],
  [
    'one element in a long list',
    numbers(5000),
    numbers(5000).toSpliced(2500, 0, -1),
    ['added /2500'],
  ],
])('finds %s', (_, expected, found, changes) => {
  expect(explainedDifferences(expected, found).flatMap(outline)).toEqual(changes);
});

test('pairs by position if an alignment would take too long', () => {
  const found = [-1, ...numbers(300), -1];
  expect(explainedDifferences(numbers(300), found).flatMap(outline)).toEqual([
    ...numbers(300).map((at) => `modified /${at}`),
    'added /300',
    'added /301',
  ]);
});

test('starts an added element with the keys that the case lists', () => {
  const [difference] = explainedDifferences([{ records: 1 }], [file('a'), file('b', 2)]);
  expect(JSON.stringify(difference?.changes?.[0]?.found)).toBe(
    '{"records":2,"name":"b","state":"clean"}',
  );
});
