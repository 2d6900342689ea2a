import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { compileAllowingNewKeys } from '../helpers/cli/released-schemas.js';
import { schemaViolations, validateDocument } from '../helpers/cli/schema.js';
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
    expect.stringMatching(/^release b8c38239: \/is_last/),
  );
});

test('validates input against the current schema only', () => {
  expect(validateDocument('case', {}).join()).not.toContain('release');
});

test('rejects "is_last": false under the definition of 0.7.0', () => {
  const path = join(fixtures, 'released/b8c38239/schemas/plan-overrun.schema.json');
  const schema = JSON.parse(readFileSync(path, 'utf8')) as { properties: object };
  const properties = { ...schema.properties, is_last: { const: true } };
  const validate = compileAllowingNewKeys({ ...schema, properties });
  expect(validate(firstBatch())).toBe(false);
  expect(validate.errors).toMatchObject([{ instancePath: '/is_last', keyword: 'const' }]);
});

const only = (properties: object) => ({ type: 'object', properties, additionalProperties: false });
const $defs = { a: only({ a: { enum: [1] } }), ab: only({ a: { enum: [1] }, b: true }) };
const A = { $ref: '#/$defs/a' };
const AB = { $ref: '#/$defs/ab', required: ['b'] };

test.each<[string, object, unknown[], unknown]>([
  ['enum', { items: A }, [[{ a: 1, added: 1 }]], [{ a: 2 }]],
  ['type', only({ a: { type: 'integer' } }), [{ a: 1, added: 1 }], { a: null }],
  ['const', { const: only({}) }, [only({})], {}],
  ['required', AB, [{ b: 1, added: 1 }], { added: 1 }],
  ['the values of a map', { additionalProperties: A }, [{ n1: { added: 1 } }], { n1: 1 }],
  [
    'oneOf with closed branches',
    { oneOf: [A, AB] },
    [{ a: 1 }, { b: 1 }, { b: 1, added: 1 }],
    { a: 2 },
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
  const validate = compileAllowingNewKeys({ ...schema, $defs });
  expect(valid.filter((document) => !validate(document))).toEqual([]);
  expect(validate(invalid)).toBe(false);
});
