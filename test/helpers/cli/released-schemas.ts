/* Validators for `fixtures/released/COMMIT/schemas`. Later output may differ from those schemas only by new keys. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import { isObject } from '../../../src/control-plane/json-node.js';

const released = fileURLToPath(new URL('../../../fixtures/released', import.meta.url));

/** Operators write these documents, so a later release may accept more values. */
const INPUTS = ['case', 'cluster', 'fixture-spec', 'snapshot'];

/** Compiles the named output schema of each release that has it. Returns the validators by commit. */
export function compileReleased(name: string): [string, ValidateFunction][] {
  if (INPUTS.includes(name)) return [];
  return readdirSync(released).flatMap((commit) => {
    const path = join(released, commit, 'schemas', `${name}.schema.json`);
    if (!existsSync(path)) return [];
    return [[commit, compileAllowingNewKeys(JSON.parse(readFileSync(path, 'utf8')) as object)]];
  });
}

export function compileAllowingNewKeys(schema: object): ValidateFunction {
  // These options shorten the compilation, which costs more than all validations together.
  const ajv = new Ajv2020({
    strict: false,
    meta: false,
    validateSchema: false,
    inlineRefs: false,
    code: { optimize: false },
  });
  ajv.addSchema({ ...schema, $id: 'original' });
  return ajv.compile({ ...(opened(schema, 'original#') as object), $id: 'opened' });
}

/**
 * Removes `additionalProperties: false`. An open schema matches more values, which would make `not`,
 * `if` and `oneOf` reject valid documents. These keywords therefore consult the original at `pointer`.
 */
function opened(schema: unknown, pointer: string): unknown {
  if (Array.isArray(schema)) return schema.map((item, n) => opened(item, `${pointer}/${n}`));
  if (!isObject(schema)) return schema;
  const { oneOf, ...rest } = mapValues(schema, (value, keyword) => {
    const at = `${pointer}/${keyword}`;
    if (keyword === 'additionalProperties' && value === false) return true;
    if (keyword === 'not' || keyword === 'if') return { $ref: at };
    if (keyword === 'const' || keyword === 'enum') return value;
    if (keyword === 'properties' || keyword === '$defs')
      return mapValues(value as object, (member, name) => opened(member, `${at}/${name}`));
    return opened(value, at);
  });
  if (!Array.isArray(oneOf)) return rest;
  const originals = oneOf.map((_, n) => ({ $ref: `${pointer}/oneOf/${n}` }));
  const needsNewKeys = { not: { anyOf: originals }, anyOf: oneOf };
  const choice = { anyOf: [{ oneOf: originals }, needsNewKeys] };
  return { ...rest, allOf: [rest['allOf'] ?? [], choice].flat() };
}

function mapValues(
  object: object,
  map: (value: unknown, key: string) => unknown,
): Record<string, unknown> {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]));
}
