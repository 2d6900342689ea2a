import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readClusterFile } from '../../src/documents/cluster-file.js';
import { nodeDisk } from '../../src/disk/node-disk.js';
import { readMetadata, readText } from '../../src/engine/cluster/metadata.js';
import { readCase } from '../../src/operations/check/case-file.js';
import { readFixtureSpec } from '../../src/operations/fixture/fixture.js';
import { validateDocument } from '../helpers/cli/schema.js';
import { tempDirectory } from '../helpers/disk/temp.js';

function fileOf(text: string): string {
  const path = join(tempDirectory(), 'document.json');
  writeFileSync(path, text);
  return path;
}

describe.each<[string, string, (path: string) => unknown]>([
  ['snapshot', '"topics":[]', (path) => readMetadata(nodeDisk, [path])],
  ['case', '"args":["inspect"],"exit":0', (path) => readCase(nodeDisk, path, () => [])],
  ['fixture-spec', '"copies":[]', (path) => readFixtureSpec(nodeDisk, path)],
  ['cluster', '"nodes":{}', (name) => readClusterFile({ name, text: readText(nodeDisk, name) })],
])('a %s document', (schema, members, read) => {
  test('accepts $schema and identical duplicate keys', () => {
    const text = `{"$schema":"a.json",${members},${members}}`;
    expect(() => read(fileOf(text))).not.toThrow();
    expect(validateDocument(schema, JSON.parse(text))).toEqual([]);
  });

  test('rejects conflicting values of a key that is read', () => {
    const [key] = members.split(':');
    const path = fileOf(`{${members},\n${key}:null}`);
    expect(() => read(path)).toThrow(`found a duplicate ${key} on line 2`);
  });

  test('accepts conflicting values of a key that is never read', () => {
    const comment = { snapshot: '//', cluster: '$schema' }[schema] ?? 'description';
    expect(() => read(fileOf(`{"${comment}":"a",${members},"${comment}":"b"}`))).not.toThrow();
  });
});

test('rejects conflicting keys in the expected output of a case', () => {
  const path = fileOf('{"args":["inspect"],"exit":0,"json":{"a":1,"a":2}}');
  expect(() => readCase(nodeDisk, path, () => [])).toThrow('found a duplicate "a"');
});

test('rejects $schema below the root of a document', () => {
  const path = fileOf('{"copies":[{"$schema":"a.json"}]}');
  expect(() => readFixtureSpec(nodeDisk, path)).toThrow('/copies/0/$schema: expected one of');
});
