import { expect, test } from 'vitest';
import { missingFrom } from '../../../src/policy/check/json-containment.js';
import {
  instability,
  isMatch,
  unrecordedValues,
  updatedCaseText,
  updateObstacle,
} from '../../../src/policy/check/update-case.js';

function runOf(json: unknown, output: unknown, found: number | null = 0, expected = 0) {
  return { exit: { expected, found }, differences: missingFrom(json, output) };
}

test('a run matches only with the expected exit code and output', () => {
  expect([runOf(1, 1), runOf(1, 2), runOf(1, 1, 1)].map(isMatch)).toEqual([true, false, false]);
});

test.each([0, 1, 4])('adopts exit code %s', (code) => {
  expect(updateObstacle(runOf({}, {}, code, 2))).toBeNull();
});

test.each([2, 3, 130, null])('does not adopt exit code %s', (code) => {
  expect(updateObstacle(runOf({}, {}, code))).toBe('only the exit codes 0, 1 and 4 are adopted');
});

test('updates the output of a case that already expects an error', () => {
  expect(updateObstacle(runOf({ a: 1 }, { a: 2 }, 3, 3))).toBeNull();
});

test('adopts only an output that is a JSON object', () => {
  expect(updateObstacle(runOf({ a: 1 }, 'text'))).toBe('the output is not a JSON object');
  expect(updateObstacle(runOf(null, { a: 1 }))).toBeNull();
});

test.each<[string, unknown, unknown]>([
  ['/a', { a: 1 }, {}],
  ['/a/0/b', { a: [{ b: 1 }] }, { a: [{ c: 1 }, { b: 1 }] }],
  ['/a/1/b', { a: [{ b: 1 }] }, { a: [{ b: 1 }, {}] }],
  ['/a/0/b/c', { a: [{ b: { c: 1 } }, {}] }, { a: [{ b: {} }] }],
  ['/a/0/constructor', { a: [{ constructor: 1 }, {}] }, { a: [{}] }],
])('refuses to drop the expectation of %s', (pointer, json, output) => {
  expect(updateObstacle(runOf(json, output))).toBe(`the output has no ${pointer}`);
});

test.each([
  ['an empty array', [], [{ b: 1 }], [{ b: 1 }]],
  [
    'a longer array',
    [{ b: 0 }, { c: 0 }],
    [1, 2, 3].map((n) => ({ b: n, c: n })),
    [{ b: 1 }, { c: 2 }, { c: 3 }],
  ],
  ['a null element', [null, { b: 0 }], [{ c: 1 }], [{ c: 1 }]],
  ['an object that became null', { b: 0 }, null, null],
  ['an array that became a number', [1], 2, 2],
  ['an object that became an array', { b: 0 }, [{ b: 1, c: 1 }], [{ b: 1, c: 1 }]],
])('updates %s', (_, before, found, after) => {
  const json = { a: before };
  const run = runOf(json, { a: found });
  expect(updateObstacle(run)).toBeNull();
  const text = updatedCaseText(JSON.stringify({ exit: 0, json }), run);
  expect(JSON.parse(text)).toEqual({ exit: 0, json: { a: after } });
});

test('preserves all text except the values that differ', () => {
  const textOf = (exit: number, value: string) =>
    `{ "description": "say \\"[hi\\" {", "json" :\n\t{"a/~b": [10, "x]", ${value}, {}], "exit": true},"exit":  ${exit} }\n`;
  const run = runOf({ 'a/~b': [10, 'x]', 300, {}] }, { 'a/~b': [10, 'x]', 2n ** 63n, {}] }, 1);
  expect(updatedCaseText(textOf(0, '300'), run)).toBe(textOf(1, '9223372036854775808'));
});

test('reports what changed in a second run', () => {
  expect(instability(runOf({ at: 1 }, { at: 2 }))).toMatch(/^\/at changes between runs/);
  expect(instability(runOf({}, {}, 1))).toBe('the exit code changes between runs');
});

test.each<[string, unknown, unknown, Record<string, unknown>]>([
  ['an empty expectation', {}, { a: 1, taken_at: 2 }, { '': { a: 1 } }],
  ['an empty member', { a: { b: {} }, c: 1 }, { a: { b: { d: 2 } }, c: 1 }, { '/a/b': { d: 2 } }],
  ['nothing for an element', { a: [{}] }, { a: [{ b: 1 }] }, {}],
  ['nothing for an object without portable keys', { a: {} }, { a: { id: 1 } }, {}],
  ['nothing for a value of another type', { a: {} }, { a: 1 }, {}],
  ['nothing for text', {}, 'text', {}],
])('records %s', (_, json, output, values) => {
  const differences = unrecordedValues(json, output);
  expect(Object.fromEntries(differences.map(({ pointer, found }) => [pointer, found]))).toEqual(
    values,
  );
});

test.each(['{"args": ["a"]}', '{\n  "args": ["a"]\n}\n'])(
  'appends the exit code and the output to the new case %j',
  (text) => {
    const run = {
      exit: { expected: undefined, found: 1 },
      differences: unrecordedValues({}, { b: 2 }),
    };
    expect(isMatch(run)).toBe(false);
    expect(updateObstacle(run)).toBeNull();
    expect(updatedCaseText(text, run)).toBe(
      '{\n  "args": ["a"],\n  "exit": 1,\n  "json": {\n    "b": 2\n  }\n}\n',
    );
  },
);
