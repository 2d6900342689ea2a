import { describe, expect, test } from 'vitest';
import { malachi } from '../helpers/cli/cli.js';
import { goldenRoot } from '../helpers/clusters/golden.js';
import { schemaViolations } from '../helpers/cli/schema.js';

const inspected = malachi(['inspect', '--json', '--map', '--hex', goldenRoot, '/no/such/path']);

describe('schemaFaults', () => {
  const change = (from: string | RegExp, to: string): string[] => {
    const changed = inspected.stdout.replace(from, to);
    expect(changed).not.toBe(inspected.stdout);
    // A released schema must not hide a gap in the current schema.
    return schemaViolations(changed).filter((line) => !line.startsWith('release '));
  };

  test('accepts valid output with integers above 2^53', () => {
    expect(inspected.stdout).toContain('9007199254740993');
    expect(schemaViolations(inspected.stdout)).toEqual([]);
  });

  test('rejects missing keys, unknown keys and invalid values', () => {
    expect(change(/^ +"halt": .*\n/m, '')).not.toEqual([]);
    expect(change('"halt":', '"stopped": true, "halt":')).not.toEqual([]);
    expect(change('"records": 5', '"records": "5"')).not.toEqual([]);
    expect(change('"classification": "torn"', '"classification": "ripped"')).not.toEqual([]);
  });

  test('rejects integers in exponent or decimal notation', () => {
    const key = '"base_offset": 9007199254740993';
    for (const digits of ['9.007199254740993e15', '9007199254740993.0', '9007199254740993.5']) {
      expect(() => change(key, `"base_offset": ${digits}`)).toThrow('all its digits');
    }
  });

  test('rejects an unknown or missing schema name', () => {
    expect(schemaViolations('{"schema":"malachi.inspect/2"}')).not.toEqual([]);
    expect(schemaViolations('{}')).not.toEqual([]);
  });
});
