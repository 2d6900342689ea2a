import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { malachi } from '../../helpers/cli/cli.js';
import { fixtures } from '../../helpers/clusters/golden.js';
import { snapshotTree } from '../../helpers/clusters/log-files.js';
import { tempCopy } from '../../helpers/disk/temp.js';

const METADATA = ['--metadata', 'metadata.json'];
const [N1, N2, N3] = ['n1', 'n2', 'n3'].map((name) => ['--node', `malachi@${name}=${name}`]) as [
  string[],
  string[],
  string[],
];
let cwd = '';

beforeEach(() => {
  cwd = tempCopy(join(fixtures, 'incident'));
  writeFileSync(join(cwd, 'n2/malachi.cluster'), 'cluster=staging\n');
});

function run(...args: string[]) {
  const { status, stdout, stderr } = malachi(args, { cwd });
  return { status, stdout, stderr };
}

function refusal(other: string): object {
  const message = `${other}: expected the cluster "demo", as in n1, found "staging"`;
  return { status: 4, stdout: '', stderr: `malachi: ${message}\n` };
}

test.each([
  ['settle', '--apply', '--yes', ...METADATA],
  ['repair', '--apply', '--yes', ...METADATA],
  ['plan-overrun', ...METADATA],
  ['diagnose', ...METADATA],
  ['scrub', '--state', 'state'],
])('%s refuses log directories of different clusters', (...command) => {
  const before = snapshotTree(cwd);
  expect(run(...command, ...N1, ...N2, ...N3)).toEqual(refusal('n2'));
  expect(snapshotTree(cwd)).toEqual(before);
});

test('accepts a log directory without a cluster marker', () => {
  rmSync(join(cwd, 'n2/malachi.cluster'));
  expect(run('compare', ...N1, ...N2, ...N3, ...METADATA).status).toBe(1);
});

test('refuses an inventory of another cluster', () => {
  for (const [name, ...options] of [['sizes.json'], ['records.json', '--records']] as const) {
    writeFileSync(join(cwd, name), run('inventory', ...N2, ...options).stdout);
  }
  const plan = ['plan-overrun', '--inventory', 'sizes.json', ...METADATA];
  expect(run(...plan, ...N1)).toEqual(refusal('sizes.json'));
  const compare = ['compare', '--inventory', 'records.json'];
  expect(run(...compare, ...N1)).toEqual(refusal('records.json'));
});

test('refuses a donor in the log directory of another cluster', () => {
  const donor = 'n2/orders-r0-s0';
  for (const path of [donor, `${donor}/00000000000000000000.log`]) {
    const repair = ['repair', ...N1, '--segment', 'orders-r0-s0', '--donor', path];
    expect(run(...repair)).toEqual(refusal(path));
  }
});
