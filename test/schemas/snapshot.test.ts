import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSnapshot } from '../../src/control-plane/snapshot.js';
import { isInvalidInput } from '../../src/errors.js';
import { schemaPath, validateDocument } from '../helpers/cli/schema.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { activeJson, sealedJson, topicJson } from '../helpers/clusters/snapshots.js';

const schema = JSON.parse(readFileSync(schemaPath('snapshot'), 'utf8')) as {
  examples: unknown[];
  $defs: Record<string, { properties?: object }>;
};

/** Returns the parser's error message, or `null` if it accepts the document. */
function parserError(text: string): string | null {
  try {
    readSnapshot([{ name: 'm', text }]);
    return null;
  } catch (error) {
    if (!isInvalidInput(error)) throw error;
    return error.message;
  }
}

function expectValid(text: string): void {
  expect(parserError(text)).toBeNull();
  expect(validateDocument('snapshot', JSON.parse(text))).toEqual([]);
}

const sealed = sealedJson(0, {
  sealed_before: 1,
  is_time_unreadable: false,
  opened_at: 1,
  format: 'batch',
  lost: [{ from: 1, count: 1, bound: 'exact' }],
  uncertain: 'uncommitted',
});
const topic = {
  ...topicJson('events', [sealed, activeJson(1, { start_offset: 9 })], {
    state: 'active',
    purge_expired: false,
    logical_start: 1,
  }),
  $schema: 'snapshot.schema.json',
  taken_at: 1,
  legal_hold: true,
  incomplete: true,
  from_minority: true,
  known_nodes: ['malachi@n1'],
  consumer_positions: [{ group: 'billing', range: 0, offset: 2, inherited: true, expired: true }],
};

const REPLACEMENTS = [undefined, null, true, -1, 1.5, '', 'a/b', [], [null], {}];

/** Yields a copy of `value` for each removal or replacement of one member, at any depth. */
function* mutations(value: unknown): Generator<{ pointer: string; document: unknown }> {
  if (typeof value !== 'object' || value === null) return;
  for (const [key, member] of Object.entries(value)) {
    const replaced = REPLACEMENTS.map((document) => ({ pointer: '', document }));
    for (const { pointer, document } of [...replaced, ...mutations(member)]) {
      const changed = Object.assign(structuredClone(value), { [key]: document });
      yield { pointer: `/${key}${pointer}`, document: JSON.parse(JSON.stringify(changed)) };
    }
  }
}

test('the schema and the parser accept the examples and every stored snapshot', () => {
  const names = readdirSync(fixtures, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /metadata(-old)?\.json$/.test(name),
  );
  expect(names.length).toBeGreaterThan(15);
  for (const name of names) expectValid(readFileSync(join(fixtures, name), 'utf8'));
  for (const example of [...schema.examples, [], { topics: [] }])
    expectValid(JSON.stringify(example));
});

test('the mutated topic has every key of the schema', () => {
  const keys = Object.values(schema.$defs).flatMap(({ properties = {} }) =>
    Object.keys(properties),
  );
  expect(keys.filter((key) => !JSON.stringify(topic).includes(`"${key}":`))).toEqual([]);
});

test.each([
  ['one topic', topic],
  ['an array', [topic]],
  ['an object with topics', { $schema: 'snapshot.schema.json', topics: [topic] }],
])('the schema and the parser agree on each removed or replaced value of %s', (_, valid) => {
  expectValid(JSON.stringify(valid));
  for (const { pointer, document } of mutations(valid)) {
    const error = parserError(JSON.stringify(document));
    // A schema cannot compare two values.
    if (error?.includes('the first node of the replica set')) continue;
    const isValid = validateDocument('snapshot', document).length === 0;
    expect(error === null, `${pointer} in ${JSON.stringify(document)}: ${error}`).toBe(isValid);
    if (error === null || pointer === '/topics') continue;
    // The only range of a node's response lacks `seq` if the release is old.
    if (error.includes('too old')) expect(pointer).toMatch(/\/ranges\/0\/seq$/);
    else expect(error).toContain(`m: ${pointer}`);
  }
});

test('derives the primary from the replica set', () => {
  const { segments } = readSnapshot([{ name: 'm', text: JSON.stringify(schema.examples[0]) }]);
  expect(segments.map(({ primary }) => primary)).toEqual(['n1', 'n1']);
});
