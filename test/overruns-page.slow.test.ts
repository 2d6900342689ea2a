import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { malachi } from './helpers/cli/cli.js';
import { inShell } from './helpers/cli/shell.js';
import { generateExceededSeal } from './helpers/clusters/exceeded-seal.js';
import { tempDirectory } from './helpers/disk/temp.js';

const hasJq = spawnSync('jq', ['--version']).status === 0;

function blocksOf(language: string, name = 'overruns.md'): string[] {
  const page = readFileSync(new URL(`../docs/${name}`, import.meta.url), 'utf8');
  const blocks = page.matchAll(new RegExp(`^\`{3}${language}\n(.*?)^\`{3}$`, 'gms'));
  return [...blocks].map(([, text = '']) => text);
}

const [, savedBatch = ''] = blocksOf('sh');
const [undoLoop = ''] = blocksOf('sh', 'programs.md');
const [tornSpec = '', tornCase = '', copyCase = '', spec = '', settleCase = '', planCase = ''] =
  blocksOf('json', 'fixtures.md');
const [loop = ''] = blocksOf('bash', 'programs.md');

function withDemo(): string {
  const cwd = tempDirectory();
  expect(malachi(['fixture', '--example', '--out', 'demo'], { cwd }).status).toBe(0);
  return cwd;
}

function planOverrun(cwd: string) {
  return malachi(['plan-overrun', 'demo', '--metadata', 'demo/metadata.json', '--json'], { cwd });
}

test('the commands that save a batch leave no overrun', () => {
  const cwd = tempDirectory();
  expect(inShell(savedBatch.replace('--apply', '--apply --yes'), cwd).status).toBe(0);
  expect(planOverrun(cwd).status).toBe(0);
});

test.skipIf(!hasJq).each([
  ['settles each copy once', loop, 0],
  ['ends in a dry run', loop.replace('--apply', ''), 1],
])('the batch loop %s', (_, script, expected) => {
  const { status, stdout } = inShell(`set -eu -o pipefail\n${script}`, withDemo());
  expect(stdout).toBe('orders-r0-s0/malachi@n3 trimmed\norders-r0-s1/malachi@n3 trimmed\n');
  expect(status).toBe(expected);
});

test.skipIf(!hasJq)('one command undoes every batch of the loop', () => {
  const cwd = withDemo();
  expect(inShell(loop, cwd).status).toBe(0);
  expect(inShell(undoLoop.replace('--apply', '--apply --yes'), cwd).status).toBe(0);
  expect(spawnSync('diff', ['-r', join(withDemo(), 'demo'), join(cwd, 'demo')]).status).toBe(0);
});

test.skipIf(!hasJq)('the batch loop changes nothing if every replica exceeds a seal', () => {
  const cwd = tempDirectory();
  generateExceededSeal(cwd);
  const { status, stdout, stderr } = inShell(loop, cwd);
  expect([status, stdout]).toEqual([4, '']);
  expect(stderr).toContain('replicas of orders-r0-s0 has records beyond the seal');
  expect(JSON.parse(planOverrun(cwd).stdout)).toMatchObject({ unsettled: 2 });
});

test.skipIf(!hasJq).each(['', 'not JSON'])(
  'the batch loop ends if a run exits 1 and prints %j',
  (output) => {
    const crashing = `malachi() { printf '${output}'; return 1; }`;
    expect(inShell(`${crashing}\n${loop}`, tempDirectory()).status).toBe(3);
  },
);

test('the first fixture passes its own case, and the case that copies it', () => {
  const cwd = tempDirectory();
  const [generate = '', check = ''] = blocksOf('sh', 'fixtures.md');
  writeFileSync(join(cwd, 'torn.json'), tornSpec);
  expect(inShell(`${generate}mkdir cases/recover`, cwd).status).toBe(0);
  writeFileSync(join(cwd, 'cases/torn/case.json'), tornCase);
  writeFileSync(join(cwd, 'cases/recover/case.json'), copyCase);
  expect(inShell(check, cwd)).toMatchObject({ status: 0, stdout: '2 cases: 2 passed.\n' });
});

test.each([
  ['settle', settleCase],
  ['plan-overrun', planCase],
])('the CI case of %s passes on the spec, and leaves its overrun in place', (_, testCase) => {
  const cwd = tempDirectory();
  writeFileSync(join(cwd, 'spec.json'), spec);
  expect(malachi(['fixture', 'spec.json', '--out', 'demo'], { cwd }).status).toBe(0);
  writeFileSync(join(cwd, 'demo/case.json'), testCase);
  const { status, stdout } = malachi(['check', 'demo'], { cwd });
  expect([status, stdout]).toEqual([0, '1 case: 1 passed.\n']);
  expect(JSON.parse(planOverrun(cwd).stdout)).toMatchObject({
    actions: [{ replica: 'malachi@n2', segment: 'orders-r0-s0', start_offset: 0, end_offset: 20 }],
  });
});
