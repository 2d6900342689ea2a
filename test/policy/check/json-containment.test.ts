import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseJson } from '../../../src/json/json-node.js';
import { missingFrom } from '../../../src/policy/check/json-containment.js';

const pointers = (expected: string, found: string): string[] =>
  missingFrom(parseJson('expected', expected).value, parseJson('found', found).value).map(
    ({ pointer }) => pointer,
  );

test.each([
  ['allows extra keys', '{"a":1}', '{"b":2,"a":1}'],
  ['allows extra keys inside arrays', '[{"a":{}}]', '[{"a":{"b":1}}]'],
  ['matches integers above 2^53', '9007199254740993', '9007199254740993'],
  ['matches null values', '{"a":null}', '{"a":null}'],
])('%s', (_, expected, found) => {
  expect(pointers(expected, found)).toEqual([]);
});

test.each([
  ['a different value', '{"a":{"b":1}}', '{"a":{"b":2}}', ['/a/b']],
  ['a missing key', '{"a":null}', '{}', ['/a']],
  ['every difference', '{"a":1,"b":2,"c":3}', '{"a":0,"b":2}', ['/a', '/c']],
  ['a different array length', '{"a":[1]}', '{"a":[1,2]}', ['/a']],
  ['a different element', '[1,2,3]', '[1,0,3]', ['/1']],
  ['reordered elements', '[1,2]', '[2,1]', ['/0', '/1']],
  ['a different type', '{"a":1}', '{"a":"1"}', ['/a']],
  ['an array in place of an object', '{"a":{}}', '{"a":[]}', ['/a']],
  ['an off-by-one integer above 2^53', '9007199254740993', '9007199254740992', ['']],
  ['keys with slashes and tildes', '{"a/b":{"c~d":1}}', '{"a/b":{}}', ['/a~1b/c~0d']],
])('finds %s', (_, expected, found, where) => {
  expect(pointers(expected, found)).toEqual(where);
});

test('matches any document with itself, ignoring extra keys but not changed elements', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.jsonValue(), (value, other) => {
      const text = JSON.stringify(value);
      expect(pointers(text, text)).toEqual([]);
      const larger = `{"more":${JSON.stringify(other)},"held":[${text},1]}`;
      expect(pointers(`{"held":[${text},1]}`, larger)).toEqual([]);
      expect(pointers(`{"held":[${text},2]}`, larger)).toEqual(['/held/1']);
    }),
  );
});
