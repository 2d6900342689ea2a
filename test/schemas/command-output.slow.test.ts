import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { commandTable } from '../../src/cli/command-table.js';
import { malachi, parseResult } from '../helpers/cli/cli.js';
import { CONFIRMING_SEALS, clusterRoot } from '../helpers/clusters/cluster.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { schemaViolations, schemaPath } from '../helpers/cli/schema.js';
import { tempCopy, tempDirectory } from '../helpers/disk/temp.js';

const clusters = [
  ['the incident cluster', join(fixtures, 'incident'), []],
  ['the golden cluster', clusterRoot, CONFIRMING_SEALS],
] as const;
const inputs = [
  ...['--metadata', 'metadata.json'],
  ...['n1', 'n2', 'n3'].flatMap((node) => ['--node', `malachi@${node}=${node}`]),
];

function runAndValidate(cwd: string, ...args: string[]): string {
  const { status, stdout, stderr } = malachi(args, { cwd });
  expect([0, 1], stderr).toContain(status);
  expect(schemaViolations(stdout)).toEqual([]);
  return stdout;
}

describe.each(clusters)('%s', (_, directory, confirmingSeals) => {
  test.each(['diagnose', 'report', 'compare', 'plan-overrun', 'settle'])(
    '%s output matches its schema',
    (command) => {
      const options = command === 'settle' ? confirmingSeals : [];
      runAndValidate(directory, command, '--json', ...inputs, ...options);
    },
  );

  test('inventory output matches its schemas', () => {
    runAndValidate(directory, 'inventory', ...inputs.slice(2));
    runAndValidate(directory, 'inventory', '--records', ...inputs.slice(2));
  });

  test('inspect, recover and reindex output matches the schemas', () => {
    runAndValidate(directory, 'inspect', '--json', '--map', '--hex', 'n1', 'n2', 'n3');
    runAndValidate(directory, 'recover', '--json', '--discard-recoverable', 'n1', 'n2', 'n3');
    runAndValidate(directory, 'reindex', '--json', 'n1', 'n2', 'n3');
  });

  test('settle and restore output matches the schemas with --apply', () => {
    const cwd = tempCopy(directory);
    runAndValidate(cwd, 'settle', '--json', '--batch-size', '8', '--apply', ...inputs);
    const entries = readdirSync(join(cwd, 'malachi-quarantine'));
    expect(entries.length).toBeGreaterThan(1);
    const paths = entries.map((entry) => join('malachi-quarantine', entry));
    runAndValidate(cwd, 'restore', '--json', ...paths);
    const { results } = parseResult<{ results: { files: unknown[] }[] }>(
      runAndValidate(cwd, 'restore', '--json', '--apply', ...paths),
    );
    expect(results.some(({ files }) => files.length > 0)).toBe(true);
  });
});

test('dump and salvage output matches the schemas', () => {
  const out = tempDirectory();
  const golden = (name: string): string =>
    join(fixtures, 'golden', name, '00000000000000000000.log');
  const dumped = ['keys-and-headers', 'rot-middle-frame', 'prealloc-empty'];
  for (const name of dumped) runAndValidate(out, 'dump', '--json', golden(name));
  for (const value of ['hex', 'base64', 'none', 'utf8']) {
    runAndValidate(out, 'dump', '--json', '--value', value, golden('rot-last-frame'));
  }
  for (const name of ['rot-middle-frame', 'zero-hole-then-tail', 'offsets-repeat']) {
    runAndValidate(out, 'salvage', '--json', golden(name), '--out', join(out, `${name}.log`));
  }
});

test('every command with JSON output has a schema', () => {
  const names = Object.keys(commandTable).filter((name) => !['agent', 'completion'].includes(name));
  names.splice(names.indexOf('quarantine'), 1, 'quarantine-list', 'quarantine-prune');
  expect(names.filter((name) => !existsSync(schemaPath(name)))).toEqual([]);
});
