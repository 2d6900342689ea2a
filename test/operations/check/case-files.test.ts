import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { tempCopy, tempDirectory } from '../../helpers/disk/temp.js';
import { readTree } from '../../helpers/disk/tree.js';

test('leaves the files of a case unchanged by settle --apply', () => {
  const directory = tempCopy(join(fixtures, 'incident'));
  const args = 'settle . --metadata metadata.json --batch-size 1 --apply --yes --json'.split(' ');
  const json = { applied: true, summary: { trimmed: 1 } };
  writeFileSync(join(directory, 'case.json'), JSON.stringify({ args, exit: 1, json }));
  const before = readTree(directory);
  const { status, stdout } = malachi(['check', directory]);
  expect(status, stdout).toBe(0);
  expect(readTree(directory)).toEqual(before);
});

test.each([
  ['', 0, ''],
  [7, 2, expect.stringContaining('/description: expected a string, found 7') as string],
])('a case with the description %j exits %i', (description, status, stderr) => {
  const directory = tempDirectory();
  const text = JSON.stringify({ description, args: ['explain', 'torn'], exit: 0 });
  writeFileSync(join(directory, 'case.json'), text);
  expect(malachi(['check', directory])).toMatchObject({ status, stderr });
});

test('keeps the value of an unknown option out of the JUnit report', () => {
  const report = join(tempDirectory(), 'junit.xml');
  writeFileSync(report, '');
  expect(malachi(['check', '.', '--junit', report, '--pasword=secret']).status).toBe(2);
  expect(readFileSync(report, 'utf8')).toContain('--pasword');
  expect(readFileSync(report, 'utf8')).not.toContain('secret');
});

test('warns in the JUnit report about a case without log files', () => {
  const directory = tempDirectory();
  mkdirSync(join(directory, 'orders-r0-s0'));
  writeFileSync(join(directory, 'case.json'), JSON.stringify({ args: ['--version'], exit: 0 }));
  const report = join(tempDirectory(), 'junit.xml');
  expect(malachi(['check', directory, '--junit', report]).status).toBe(0);
  expect(readFileSync(report, 'utf8')).toContain('<system-err>warning: the case has no log file');
});
