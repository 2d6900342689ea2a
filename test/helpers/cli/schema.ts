import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js';
import { parse } from 'lossless-json';
import { compileReleased } from './released-schemas.js';

type Json = null | boolean | number | string | Json[] | { [key: string]: Json };

const schemas = fileURLToPath(new URL('../../../schemas/', import.meta.url));

export function schemaPath(command: string): string {
  return `${schemas}${command}.schema.json`;
}

/**
 * Validates output against the published schema of its command and returns one line per violation.
 * Unlike the published schema, this rejects undocumented keys, so that schemas stay complete.
 * The output must also match the schema of the last release, except for new keys and enum values.
 *
 * @param text the complete output of a `--json` run.
 */
export function schemaViolations(text: string): string[] {
  const result = parse(text, undefined, readNumber) as { schema?: unknown };
  const name = typeof result.schema === 'string' ? result.schema : '';
  const [, command = '', version = ''] = /^malachi\.([a-z-]+)\/([12])$/.exec(name) ?? [];
  const file = version === '1' || command === 'plan' ? command : `${command}-${version}`;
  if (existsSync(schemaPath(file))) return validateDocument(file, result);
  return [`schema: expected that of a command, found ${JSON.stringify(name)}`];
}

/** Each validator with the prefix of its violations. */
type Validators = readonly (readonly [string, ValidateFunction])[];

const validators = new Map<string, Validators>();

function compile(command: string): Validators {
  const schema = closed(JSON.parse(readFileSync(schemaPath(command), 'utf8')) as Json);
  const ajv = new Ajv2020({ strict: true, strictRequired: false, allErrors: true });
  const released = compileReleased(command);
  const compiled: Validators = [
    ['', ajv.compile(schema as object)],
    ...(released ? [['release schema: ', released] as const] : []),
  ];
  validators.set(command, compiled);
  return compiled;
}

/** Validates a parsed document against the named schema, like `schemaViolations`. */
export function validateDocument(command: string, document: unknown): string[] {
  return (validators.get(command) ?? compile(command)).flatMap(([prefix, validate]) => {
    if (validate(document)) return [];
    return (validate.errors ?? []).map(
      ({ instancePath, message, params }) =>
        `${prefix}${instancePath || '/'}: ${message ?? ''} ${JSON.stringify(params)}`,
    );
  });
}

/**
 * Rejects exponents and fractions: the output must spell out every integer. Converting to a double
 * for the validator is safe because a rounded integer is still an integer.
 */
function readNumber(digits: string): number {
  if (!/^-?(0|[1-9]\d*)$/.test(digits)) {
    throw new RangeError(`expected a number with all its digits, found ${digits}`);
  }
  return Number(digits);
}

/** Adds `additionalProperties: false` to every object schema that does not set it. */
function closed(schema: Json): Json {
  if (Array.isArray(schema)) return schema.map(closed);
  if (typeof schema !== 'object' || schema === null) return schema;
  const inner = Object.fromEntries(
    Object.entries(schema).map(([key, value]) => [key, closed(value)]),
  );
  const isOpenObject = inner['type'] === 'object' && !('additionalProperties' in inner);
  return isOpenObject ? { ...inner, additionalProperties: false } : inner;
}
