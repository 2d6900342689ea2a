/* The output schemas of the last release. Later output may add keys and enum values, and must otherwise match them. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import { isObject } from '../../../src/json/json-node.js';

export const releasedSchemas = fileURLToPath(
  new URL('../../../fixtures/released/latest/schemas', import.meta.url),
);

/** Returns `null` if the last release had no output schema of that name. */
export function compileReleased(name: string): ValidateFunction | null {
  const path = join(releasedSchemas, `${name}.schema.json`);
  if (!existsSync(path)) return null;
  return compileAllowingAdditions(JSON.parse(readFileSync(path, 'utf8')) as object);
}

export function compileAllowingAdditions(schema: object): ValidateFunction {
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
 * Removes `additionalProperties: false`, and reduces each `enum` to the types of its values. An open schema matches more
 * values, which would make `not`, `if` and `oneOf` reject valid documents. These keywords therefore consult the original at `pointer`.
 */
function opened(schema: unknown, pointer: string): unknown {
  if (Array.isArray(schema)) return schema.map((item, n) => opened(item, `${pointer}/${n}`));
  if (!isObject(schema)) return schema;
  const {
    oneOf,
    enum: values,
    ...rest
  } = mapValues(schema, (value, keyword) => {
    const at = `${pointer}/${keyword}`;
    if (keyword === 'additionalProperties' && value === false) return true;
    if (keyword === 'not' || keyword === 'if') return { $ref: at };
    if (keyword === 'const' || keyword === 'enum') return value;
    if (keyword === 'properties' || keyword === '$defs')
      return mapValues(value as object, (member, name) => opened(member, `${at}/${name}`));
    return opened(value, at);
  });
  if (Array.isArray(values)) rest['type'] ??= [...new Set(values.map(typeOf))];
  if (!Array.isArray(oneOf)) return rest;
  const originals = oneOf.map((_, n) => ({ $ref: `${pointer}/oneOf/${n}` }));
  const needsAdditions = { not: { anyOf: originals }, anyOf: oneOf };
  const choice = { anyOf: [{ oneOf: originals }, needsAdditions] };
  return { ...rest, allOf: [rest['allOf'] ?? [], choice].flat() };
}

function typeOf(value: unknown): string {
  return value === null ? 'null' : typeof value;
}

/**
 * Lists every key and every enum value that a schema documents, such as `.files[].halt` and `.files[].halt = "eof"`.
 * Validation cannot notice that one of these was renamed: the new name would pass as an addition.
 */
export function documentedNames(root: object): Set<string> {
  const names = new Set<string>();

  function visit(schema: unknown, path: string): void {
    if (!isObject(schema)) return;
    const { $ref, properties, items, additionalProperties } = schema;
    if (typeof $ref === 'string') visit(resolve(root, $ref), path);
    for (const value of [schema['enum'], schema['const']].flat()) {
      if (value !== undefined) names.add(`${path} = ${JSON.stringify(value)}`);
    }
    for (const [key, member] of Object.entries(isObject(properties) ? properties : {})) {
      names.add(`${path}.${key}`);
      visit(member, `${path}.${key}`);
    }
    visit(items, `${path}[]`);
    visit(additionalProperties, `${path}.*`);
    for (const branch of [schema['allOf'], schema['anyOf'], schema['oneOf']].flat())
      visit(branch, path);
  }

  visit(root, '');
  return names;
}

/** Follows a reference such as `#/$defs/size`. */
function resolve(root: object, reference: string): unknown {
  let schema: unknown = root;
  for (const key of reference.split('/').slice(1))
    schema = (schema as Record<string, unknown>)[key];
  return schema;
}

function mapValues(
  object: object,
  map: (value: unknown, key: string) => unknown,
): Record<string, unknown> {
  return Object.fromEntries(Object.entries(object).map(([key, value]) => [key, map(value, key)]));
}
