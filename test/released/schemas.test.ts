import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import {
  compileAllowingAdditions,
  documentedNames,
  releasedSchemas,
} from '../helpers/cli/released-schemas.js';
import { schemaPath, schemaViolations, validateDocument } from '../helpers/cli/schema.js';
import { fixtures } from '../helpers/clusters/golden.js';

function firstBatch(): object {
  const line = 'plan-overrun --json n1 n2 n3 --metadata metadata.json --batch-size 1';
  return JSON.parse(malachi(line.split(' '), { cwd: join(fixtures, 'incident') }).stdout) as object;
}

test('validates output against both the current and the released schema', () => {
  const batch = firstBatch();
  const violations = (change: object) => schemaViolations(JSON.stringify({ ...batch, ...change }));
  expect(violations({})).toEqual([]);
  expect(violations({ added: 1 })).toEqual([
    expect.stringMatching(/^\/: must NOT have additional/),
  ]);
  expect(violations({ is_last: 0 })).toContainEqual(
    expect.stringMatching(/^release schema: \/is_last/),
  );
});

test('validates input against the current schema only', () => {
  expect(validateDocument('case', {}).join()).not.toContain('release');
});

const namesIn = (path: string) => documentedNames(JSON.parse(readFileSync(path, 'utf8')) as object);

test.each(readdirSync(releasedSchemas))('%s keeps every released key and enum value', (file) => {
  const released = namesIn(join(releasedSchemas, file));
  const current = namesIn(schemaPath(file.replace('.schema.json', '')));
  expect(released.size).toBeGreaterThan(0);
  expect([...released].filter((name) => !current.has(name))).toEqual([]);
});

test('finds the keys and values of a schema in definitions, lists, maps and alternatives', () => {
  const schema = {
    properties: {
      list: { items: { $ref: '#/$defs/item' } },
      map: { additionalProperties: { const: true } },
    },
    $defs: { item: { anyOf: [{ type: 'null' }, { properties: { kind: { enum: ['a', null] } } }] } },
  };
  expect([...documentedNames(schema)]).toEqual([
    '.list',
    '.list[].kind',
    '.list[].kind = "a"',
    '.list[].kind = null',
    '.map',
    '.map.* = true',
  ]);
});

const only = (properties: object) => ({ type: 'object', properties, additionalProperties: false });
const $defs = { a: only({ a: { enum: [1] } }), ab: only({ a: { enum: [1] }, b: true }) };
const A = { $ref: '#/$defs/a' };
const AB = { $ref: '#/$defs/ab', required: ['b'] };

test.each<[string, object, unknown[], unknown]>([
  ['the type of an enum', { items: A }, [[{ a: 1, added: 1 }, { a: 2 }]], [{ a: '1' }]],
  ['type', only({ a: { type: 'integer' } }), [{ a: 1, added: 1 }], { a: null }],
  ['const', { const: only({}) }, [only({})], {}],
  ['required', AB, [{ b: 1, added: 1 }], { added: 1 }],
  ['the values of a map', { additionalProperties: A }, [{ n1: { added: 1 } }], { n1: 1 }],
  [
    'oneOf with closed branches',
    { oneOf: [A, AB] },
    [{ a: 1 }, { b: 1 }, { b: 1, added: 1 }],
    { a: '1' },
  ],
  [
    'oneOf with exclusive keys',
    { ...$defs.ab, oneOf: [{ required: ['a'] }, { required: ['b'] }] },
    [{ a: 1, added: 1 }],
    { a: 1, b: 1, added: 1 },
  ],
  ['allOf beside oneOf', { allOf: [AB], oneOf: [A] }, [{ b: 1 }], { a: 1 }],
  ['not', { not: A }, [{ a: 1, b: 1 }], { a: 1 }],
  ['if', { if: A, else: AB }, [{ a: 1 }, { b: 1, added: 1 }], { c: 1 }],
  ['a property named like a keyword', only({ not: A }), [{ not: { added: 1 } }], { not: 1 }],
])('still enforces %s', (_, schema, valid, invalid) => {
  const validate = compileAllowingAdditions({ ...schema, $defs });
  expect(valid.filter((document) => !validate(document))).toEqual([]);
  expect(validate(invalid)).toBe(false);
});
