import * as fc from 'fast-check';
import { LosslessNumber } from 'lossless-json';
import { expect, test } from 'vitest';
import { JsonNode, parseJson } from '../../src/json/json-node.js';
import { parseJsonText, parsePlainJson } from '../../src/json/json-text.js';
import { InvalidInputError } from '../../src/errors.js';

test('parses 64-bit integers exactly, regardless of whitespace', async () => {
  const u64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
  const space = fc.constantFrom('', ' ', '\n\t');
  await fc.assert(
    fc.property(fc.array(u64, { minLength: 1 }), space, (values, gap) => {
      const text = `{"a":${gap}[${values.map((value) => gap + String(value)).join(',')}]}`;
      const { a } = parseJsonText('x.json', text) as { a: (number | bigint)[] };
      expect(a.map(BigInt)).toEqual(values);
    }),
  );
});

test.each(['1.0', '1e3', '1E3', '-0', '123456789012345678901', '-1.5e-7'])(
  'preserves the source text of the number %s',
  (digits) => {
    expect(parseJsonText('x.json', `[ ${digits} ]`)).toEqual([new LosslessNumber(digits)]);
  },
);

function readAll(node: JsonNode): void {
  if (node.isArray()) for (const element of node.elements('an array')) readAll(element);
  for (const key of node.keys()) readAll(node.field(key));
}

test.each([
  '{"a":1,"a":2}',
  '{"a":1,"a":9007199254740993}',
  '{"a" :1,"\\u0061"\t:2}',
  '[null,{"b":[{"a":{"x":1},"a":{"x":2}}]}]',
  '{"a":"\\":","a":null}',
  '{"a":1,"a":2,"a":{}}',
])('rejects the conflicting keys of %s when they are read', (text) => {
  expect(() => readAll(parseJson('x.json', text))).toThrow('found a duplicate "a" on line 1');
});

test('ignores conflicting keys that are never read', () => {
  expect(parseJson('x.json', '{"//":"one","//":"two","a":1}').field('a').u64()).toBe(1n);
});

test('accepts a duplicate key with the same value', () => {
  expect(parseJsonText('x.json', '{"a":{"b":["c"]},"a":{"b":["c"]}}')).toEqual({ a: { b: ['c'] } });
});

test('uses the fast parser for strings that contain colons', () => {
  const value = { at: '10:30:00.123', items: [null, { message: 'a: b' }] };
  expect(parsePlainJson(JSON.stringify(value, null, 2))).toEqual(value);
});

test.each(['{"a":1.0}', '{"a" :\n1e3}', '{"":-0}', '{"a\\\\"\t: 9007199254740993}'])(
  'keeps the number in %s from the fast parser',
  (text) => {
    expect(JSON.parse(text)).toBeTypeOf('object');
    expect(parsePlainJson(text)).toBeUndefined();
  },
);

test.each([
  ['', 'found empty input'],
  ['{"a":1', 'found the end of the input on line 1: check whether it is truncated'],
  ['[1\n\n"', "found '\"' on line 3: add a comma before it"],
  ['["\u0001"]', "found '\\u0001\"]' on line 1"],
  ['{"nodes": {\n  "n1": "a",\n}}', "found '}}' on line 3: remove the trailing comma"],
  ['[\n1,\n]', "found ']' on line 3: remove the trailing comma"],
  ['{nodes: {}}', "found 'nodes: {}}' on line 1: put the key in double quotes"],
  ["{\n'nodes': {}}", `found ''nodes': {}}' on line 2: use straight double quotes (")`],
  ['{“nodes”: {}}', `found '“nodes”: {}}' on line 1: use straight double quotes (")`],
  ['{"a" 1}', "found '1}' on line 1: add a colon before it"],
  [
    '{"a": 1 // one\n}',
    "found '// one' on line 1: remove the comment (JSON does not allow comments)",
  ],
  ['{"a": True}', "found 'True}' on line 1: write true"],
  ['{"n1": "D:\\data"}', `found '\\\\data"}' on line 1: write \\\\ for one backslash`],
  [
    '{"a": "b,\n"c": 1}',
    `found '\\n' on line 1: close the string with " before the end of the line`,
  ],
  ['\n<html>', "found '<html>' on line 2: this is a web page or XML"],
  [
    'HTTP/1.1 200 OK\n\n{}',
    "found 'HTTP/1.1 200 OK' on line 1: remove the HTTP response headers (run curl without -i)",
  ],
])('reports the location and cause of the syntax error in %j', (text, fault) => {
  const message = `x.json: expected JSON, ${fault}`;
  expect(() => parseJsonText('x.json', text)).toThrow(new InvalidInputError(message));
});

test('reports the line of a duplicate key', () => {
  const value = parseJsonText('x.json', '{"a":1,\n"a":2}', () => 10);
  expect(() => readAll(new JsonNode(value, 'x.json', null, ''))).toThrow(
    'x.json: expected unique keys, found a duplicate "a" on line 12 with a different value',
  );
});

test('rejects nesting that would overflow the stack', () => {
  const text = '[9007199254740993,' + '['.repeat(1_000_000);
  const refusal = new InvalidInputError('x.json: expected JSON, found values nested too deeply');
  expect(() => parseJsonText('x.json', text)).toThrow(refusal);
  const closed = '['.repeat(1_000_000) + '{"a":1,"a":2}' + ']'.repeat(1_000_000);
  expect(() => parseJsonText('x.json', closed)).toThrow(refusal);
});
