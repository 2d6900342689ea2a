import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildId, isSameBuild } from '../../src/remote/transport/frames.js';
import { malachi } from '../helpers/cli/cli.js';
import { fixtures } from '../helpers/clusters/golden.js';
import { tempCopy } from '../helpers/disk/temp.js';
import { readTree } from '../helpers/disk/tree.js';

test.each([
  ['0.2.0+aaaa', '0.2.0+aaaa', true],
  ['0.2.0+aaaa', '0.2.0+bbbb', false],
  ['0.2.0+aaaa', '0.2.0', true],
  ['0.2.0', '0.2.0+aaaa', true],
  ['0.1.0', '0.2.0+aaaa', false],
])('an agent of %s works with a controller of %s: %s', (agent, controller, isSame) => {
  expect(isSameBuild(buildId(agent), controller)).toBe(isSame);
});

test('a plan that cannot be read names its build and an undo that works', () => {
  const cwd = tempCopy(join(fixtures, 'incident'));
  const run = (line: string) => malachi(line.split(' '), { cwd });
  const contents = () => ['n1', 'n2', 'n3'].map((node) => readTree(join(cwd, node)));
  const before = contents();
  run('diagnose . --metadata metadata.json --plan-out plan.json');
  run('apply plan.json --apply --yes');
  expect(contents()).not.toEqual(before);
  const path = join(cwd, 'plan.json');
  writeFileSync(path, readFileSync(path, 'utf8').replace('"donors": [],', ''));
  const { status, stderr } = run('restore plan.json --apply --yes');
  expect(stderr).toContain(`written by malachi ${run('--version').stdout.trim()}`);
  expect(status).toBe(2);
  const undo = String(/"malachi (restore .*?)"/.exec(stderr)?.[1]);
  expect(run(`${undo.replace('QUARANTINE', 'malachi-quarantine')} --apply --yes`).status).toBe(0);
  expect(contents()).toEqual(before);
});
