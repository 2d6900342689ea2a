import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { commandTable } from '../../src/cli/command-table.js';
import { malachi, malachiInNewProcess } from '../helpers/cli/cli.js';
import type { CliResult } from '../helpers/cli/standby.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { LOG } from '../helpers/operations/inspecting.js';
import { tempCopy } from '../helpers/disk/temp.js';

const nodes = ['n1', 'n2', 'n3'].flatMap((name) => ['--node', `malachi@${name}=${name}`]);
const inputs = ['--metadata', 'metadata.json', ...nodes];

const LINES: [status: number, args: string[]][] = [
  [0, ['--version']],
  [0, ['help', 'settle']],
  [0, ['completion', 'bash']],
  [0, ['explain', 'torn']],
  [1, ['inspect', 'n1', 'n3']],
  [1, ['compare', ...inputs]],
  [1, ['diagnose', ...inputs]],
  [1, ['plan-overrun', ...inputs]],
  [1, ['settle', ...inputs]],
  [1, ['repair', ...inputs]],
  [1, ['report', '--out', 'report.html', ...inputs]],
  [0, ['inventory', ...nodes]],
  [2, ['metadata', '--url', 'nowhere', '--out', 'topics.json']],
  [1, ['scrub', '--state', 'state', ...inputs]],
  [0, ['reindex', 'n1']],
  [0, ['check', join(fixtures, 'cases', 'inspect', 'blank')]],
  [2, ['fixture', 'metadata.json', '--out', 'made']],
  [2, ['restore', 'n1']],
  [0, ['quarantine', 'list', 'n1']],
  [2, ['apply', 'metadata.json']],
  [2, ['agent']],
  [2, ['nonsense']],
  [2, ['inspect', 'nowhere', '--json']],
  [3, ['dump', 'unreadable']],
  [3, ['salvage', 'unreadable', '--out', 'saved.log']],
  [4, ['recover', 'n1', 'n3']],
];

/** Removes temporary paths, times and line wrapping, which vary between runs. */
function comparable(text: string): string {
  return text
    .replaceAll(/\/\S*malachi-test-\w+/g, '')
    .replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '')
    .replaceAll(/"taken_at": \d+/g, '')
    .replaceAll(/^Process \d+ .*\n/gm, '')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/ in [\d.]+ m?s\b/g, '');
}

test.each(LINES)('exits %i in a separate process: malachi %j', (status, args) => {
  const [cwd, other] = [tempCopy(join(fixtures, 'incident')), tempCopy(join(fixtures, 'incident'))];
  for (const place of [cwd, other]) {
    mkdirSync(join(place, 'unreadable', LOG), { recursive: true });
  }
  const alone = malachiInNewProcess(args, { cwd });
  expect(alone.status, alone.stderr).toBe(status);
  // Most tests run many commands in one process. Check that this gives the same output.
  const normalize = ({ status, stdout, stderr }: CliResult) => [
    status,
    comparable(stdout),
    comparable(stderr),
  ];
  expect(normalize(malachi(args, { cwd: other }))).toEqual(normalize(alone));
});

test('the table covers every command', () => {
  expect(new Set(LINES.map(([, [name]]) => name))).toEqual(
    new Set([...Object.keys(commandTable), '--version', 'help', 'nonsense']),
  );
});
