/* A plan takes the same records of an active segment from a donor as `repair` does. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Console } from '../helpers/advice/console.js';
import { tempDirectory } from '../helpers/disk/temp.js';
import { fixturePath, pathsBelow, remove } from '../helpers/raft/real-volumes.js';

const shell = new Console();
afterAll(() => shell.close());

const ACTIVE = /orders-r0-s2\/\d+\.log$/;
const REMOTE = 'n1:v/n1 n2:v/n2 n3:v/n3';
const DAMAGE = {
  empty: (path: string) => truncateSync(path),
  torn: (path: string) => truncateSync(path, 200),
  'empty, without Raft state': (path: string) => {
    truncateSync(path);
    remove(join(path, '../../../ra'));
  },
  'missing, without Raft state': (path: string) => {
    remove(join(path, '..'));
    remove(join(path, '../../../ra'));
  },
  missing: (path: string) => remove(join(path, '..')),
};

test.each([
  ['empty', 'v', '--donor backup'],
  ['empty', REMOTE, '--donor backup.tar --quick'],
  ['empty', 'v', '--donor backup --salvage-raft'],
  ['empty, without Raft state', REMOTE, '--donor backup --salvage-raft'],
  ['missing, without Raft state', 'v', '--donor backup.tar --salvage-raft'],
  ['torn', REMOTE, '--donor backup'],
  ['missing', 'v', '--donor backup.tar'],
] as const)('restores a segment that is %s on all of %s, with %s', (damage, targets, options) => {
  const cwd = tempDirectory();
  const volumes = join(cwd, 'v');
  cpSync(fixturePath('golden-control/clean'), volumes, { recursive: true });
  cpSync(join(volumes, 'n1/log'), join(cwd, 'backup'), { recursive: true });
  execFileSync('tar', ['cf', 'backup.tar', 'backup'], { cwd });
  const contents = () => pathsBelow(volumes, ACTIVE).map((path) => readFileSync(path));
  const plan = () => shell.run(`malachi diagnose ${targets} --plan-out plan.json ${options}`, cwd);
  const before = contents();
  pathsBelow(volumes, ACTIVE).forEach(DAMAGE[damage]);
  const { status, stdout } = plan();
  expect([status, stdout]).toEqual([1, expect.not.stringContaining('Healthy')]);
  expect(shell.run(`malachi apply plan.json ${targets} --apply`, cwd).status).toBe(0);
  expect(contents()).toEqual(before);
  expect(plan().status).toBe(0);
});
